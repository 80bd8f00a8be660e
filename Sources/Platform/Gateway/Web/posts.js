import { count, icon, make, show, when } from "./dom.js";
import { authorOf, postTime } from "./ids.js";
import { act, isDone, me } from "./me.js";

export const person = (user) => make("a", { href: `#/user/${user}` }, `user ${user}`);

export function face(user) {
  const link = make("a", { class: "face", href: `#/user/${user}`, "aria-hidden": "true", tabindex: -1 }, String(user).slice(-4));
  link.style.setProperty("--hue", (user * 137.5) % 360);
  return link;
}

/** A post's text with its tags as links to a search. */
function words(text) {
  return text.split(/(#[\p{L}\p{M}\p{N}_]+)/u).map((part, index) =>
    index % 2 ? make("a", { href: `#/search?q=${encodeURIComponent(part)}` }, part) : part
  );
}

function action(name, label, given) {
  return make("button", { type: "button", "aria-label": label, title: label, ...given }, icon(name), make("span"));
}

/** One post. `update` takes its newest data. */
export function card(first) {
  const { post_id: id } = first;
  const author = authorOf(id);
  const like = action("like", "Like", {
    onclick: () => {
      act(isDone("like", id, shown.liked) ? "unlike" : "like", { post_id: id });
      element.update(shown);
    },
  });
  const comment = make("a", { href: `#/post/${id}`, title: "Comments" }, icon("comment"), make("span"));
  const share = action("share", "Share with your followers", {
    onclick: () => {
      // To undo a share, the user must delete it.
      if (isDone("share", id, shown.shared)) return;
      act("share", { post_id: id });
      element.update(shown);
    },
  });
  const remove = action("delete", "Delete", {
    hidden: author !== me(),
    onclick: () => {
      if (!confirm("Delete this post? It disappears for everybody.")) return;
      act("delete", { post_id: id });
      element.remove();
      document.getElementById("main").focus({ preventScroll: true });
    },
  });
  const above = make("p", { class: "above" });
  const element = make(
    "article",
    { "aria-label": `Post by user ${author}` },
    above,
    face(author),
    make(
      "div",
      {},
      make("p", { class: "by" }, person(author), make("a", { class: "time", href: `#/post/${id}` }, when(postTime(id)))),
      make("p", { class: "words" }, words(first.text)),
      make("div", { class: "does" }, comment, share, like, remove)
    )
  );
  let shown;
  element.update = (post) => {
    shown = post;
    above.replaceChildren(
      ...(post.shared_by && post.shared_by !== author ? [person(post.shared_by), " shared this"] : post.about ? ["a comment on a post by ", person(authorOf(post.about))] : [])
    );
    above.hidden = !above.firstChild;
    comment.querySelector("span").textContent = post.comments || "";
    comment.setAttribute("aria-label", count(post.comments, "comment"));
    for (const [button, number, kind, told] of [[like, post.likes, "like", post.liked], [share, post.shares, "share", post.shared]]) {
      const isMine = isDone(kind, id, told);
      button.setAttribute("aria-pressed", isMine);
      const all = number + isMine - told || "";
      button.querySelector("span").textContent = all;
      button.setAttribute("aria-label", all ? `${button.title}, ${all}` : button.title);
    }
  };
  element.update(first);
  return element;
}

/** Posts that the user has just deleted are left out, also while the deletion waits to be sent. */
export function showPosts(list, posts) {
  const rest = posts.filter((post) => !isDone("delete", post.post_id));
  show(list, rest, (post) => post.post_id, card);
}
