import { count, icon, make, show, when } from "./dom.js";
import { authorOf } from "./ids.js";
import { act, isDone, isHidden, me } from "./me.js";
import { face, handle, lookOf, nameOf, pathOf, person, picture } from "./names.js";
import { send } from "./outbox.js";
import { role, withReason } from "./reasons.js";
import { button, menu, toast, withDialog } from "./widgets.js";

export const searchFor = (words) => `#/search?q=${encodeURIComponent(words)}`;

/** A post's text with links. The gateway has found their places, which count code points. */
function words({ text, entities }) {
  const signs = [...text];
  let end = 0;
  const parts = entities.flatMap((entity) => {
    const [before, written] = [signs.slice(end, entity.start).join(""), signs.slice(entity.start, entity.end).join("")];
    end = entity.end;
    if (entity.type === "tag") return [before, make("a", { href: searchFor(`#${entity.text}`) }, written)];
    if (entity.type === "link") return [before, make("a", { href: entity.url, dir: "ltr", target: "_blank", rel: "noopener nofollow ugc" }, written)];
    return [before, entity.user_id ? make("a", { href: `#/user/${pathOf(entity.user_id)}`, dir: "auto" }, written) : written];
  });
  return [...parts, signs.slice(end).join("")];
}

/** Attachments are the app's own. This page shows those of the form `[{"type": "image", "url", "alt"}]`, and links to other types. */
export function pictures({ attachments }) {
  const all = Array.isArray(attachments) ? attachments.filter((one) => typeof one?.url === "string") : [];
  return all.slice(0, 4).flatMap(({ type, url, alt }) => {
    if (type === "image") return picture(url, String(alt ?? "")) ?? [];
    return /^https?:\/\//i.test(url) ? make("a", { href: url, dir: "ltr", target: "_blank", rel: "noopener nofollow ugc" }, url) : [];
  });
}

/** Cuts a long text short. Returns the button that shows all of it, or "" if it is short. */
export function fold(element, text) {
  const isLong = text.length > 700 || text.split("\n", 13).length > 12;
  element.classList.toggle("folded", isLong);
  const onclick = () => (button.textContent = element.classList.toggle("folded") ? "Read more" : "Read less");
  const button = make("button", { type: "button", class: "unfold", onclick }, "Read more");
  return isLong ? button : "";
}

/** Only the list of saved posts says that a post is saved. */
function saveButton({ post_id: id, saved }) {
  const isSaved = isDone("save", id, saved);
  return button(isSaved ? "Remove from saved" : "Save for later", () => actWithUndo(isSaved ? "unsave" : "save", { post_id: id }, isSaved ? "Removed from saved" : "Saved"));
}

function actWithUndo(type, object, words) {
  const user = me();
  act(type, object);
  toast(words, () => act(type.startsWith("un") ? type.slice(2) : `un${type}`, { ...object, user_id: user }));
}

/** Stands for a post that is not shown, but has replies. */
function placeholder() {
  return make("article", { class: "placeholder" }, make("p", {}, "This was deleted or hidden."));
}

function action(name, label, onclick) {
  return make("button", { type: "button", "aria-label": label, title: label, onclick }, icon(name), make("span"));
}

/** A form that takes the place of a post's text. */
export function editor(post, verb, save, close) {
  const field = make("textarea", { rows: 3, dir: "auto", required: !post.attachments, "aria-label": "The post's text" });
  field.value = post.text;
  function onsubmit(event) {
    event.preventDefault();
    const text = field.value.trim();
    if (text || post.attachments) save(text);
    close();
  }
  return make("form", { class: "editor", onsubmit }, field, make("div", {}, make("button", { type: "button", onclick: close }, "Cancel"), make("button", { class: "primary" }, verb)));
}

const marks = (post) => [post.edited && "edited", post.private && "followers only", post.taken_down && "taken down", post.suspended && "suspended"].filter(Boolean).join(" · ");

/** One post. `update` takes its newest data. */
export function card(first) {
  const { post_id: id } = first;
  const author = String(first.user_id);
  const address = `#/post/${pathOf(id)}`;
  let shown;
  let look;
  const toggle = (kind, told) => () => {
    act(isDone(kind, id, shown[told]) ? `un${kind}` : kind, { post_id: id });
    element.update(shown);
  };
  function leave(type, object, words) {
    if (words) actWithUndo(type, object, words);
    else act(type, object);
    element.remove();
    document.getElementById("main").focus({ preventScroll: true });
  }
  function edit() {
    if (text.hidden) return;
    function save(words) {
      if (words !== shown.text) send({ type: "edit", user_id: me(), post_id: id, text: words, attachments: words ? undefined : shown.attachments });
    }
    const form = editor(shown, "Save", save, () => {
      form.remove();
      text.hidden = false;
    });
    text.hidden = true;
    text.after(form);
    form.elements[0].focus();
  }
  const like = action("like", "Like", toggle("like", "liked"));
  const share = action("share", "Share with your followers", toggle("share", "shared"));
  const comment = make("a", { href: address, title: "Comments" }, icon("comment"), make("span"));
  const ownItems = () => [
    button("Edit", edit),
    withDialog("Delete", "This post will disappear for everybody. This cannot be undone.", [], () => leave("delete", { post_id: id }), "danger"),
  ];
  const othersItems = () => [
    shown.about && [authorOf(shown.about), shown.keeper].includes(me()) && button("Hide this reply", () => leave("hide", { post_id: id }, "Reply hidden")),
    button("Mute the author", () => leave("mute", { target_id: author }, `Muted ${nameOf(author)}`)),
    withReason("report", { post_id: id }),
    withDialog("Block the author", `You and ${nameOf(author)} will no longer see each other.`, [], () => leave("block", { target_id: author }), "danger"),
    role.isModerator && !shown.taken_down && withReason("take_down", { post_id: id }),
  ];
  const rest = menu(() => [saveButton(shown), ...(author === me() ? ownItems() : othersItems())]);
  const [above, by, text, images] = [make("p", { class: "above" }), make("p", { class: "by" }), make("p", { class: "words", dir: "auto" }), make("div", { class: "images" })];
  const [unfold, more] = [make("div"), make("a", { href: address, hidden: true }, "More replies")];
  const element = make("article", { tabindex: -1 }, above, make("span"), make("div", {}, by, text, unfold, images, make("div", { class: "does" }, comment, share, like, make("span", { class: "gap" }), rest), more));

  /** Elements are replaced only after a change, so that a selection and the focus stay. */
  function draw(post) {
    const sharer = post.shared_by && String(post.shared_by) !== author && post.shared_by;
    const now = JSON.stringify([post.text, post.entities, post.edited, post.attachments, marks(post), sharer, lookOf(author)]);
    if (now === look) return;
    look = now;
    element.setAttribute("aria-label", `Post by ${nameOf(author)}`);
    element.children[1].replaceWith(face(author));
    const answered = post.about && [make("a", { href: `#/post/${pathOf(post.about)}` }, "a comment on a post"), " by ", person(authorOf(post.about))];
    above.replaceChildren(...(sharer ? [person(sharer), " shared this"] : (answered ?? [])));
    above.hidden = !above.firstChild;
    by.replaceChildren(person(author), handle(author) ?? "", make("a", { class: "time", href: address }, when(post.time)), marks(post));
    text.replaceChildren(...words(post));
    unfold.replaceChildren(fold(text, post.text));
    images.replaceChildren(...pictures(post));
  }
  element.update = (post) => {
    shown = post;
    draw(post);
    more.hidden = !post.more;
    like.hidden = Boolean(post.taken_down || post.suspended);
    share.hidden = like.hidden || Boolean(post.private && !post.shared);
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

/** What the user has just deleted, muted or blocked is left out, also while that action waits to be sent. */
export function showPosts(list, posts) {
  const rest = posts.filter((post) => post.placeholder || (!isDone("delete", post.post_id) && !isHidden(post.user_id)));
  show(list, rest, (post) => post.post_id + (post.placeholder ? " placeholder" : ""), (post) => {
    const element = post.placeholder ? placeholder() : card(post);
    if (post.depth > 1) element.style.setProperty("--depth", Math.min(post.depth - 1, 4));
    return element;
  });
}
