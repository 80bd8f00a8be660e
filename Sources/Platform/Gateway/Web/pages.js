// Each page is a function of the parts of the address. It creates its elements at once. `refresh(after)` loads its data, which
// then includes the event at `after`, a position in the log.

import { ask, query } from "./api.js";
import { count, icon, make, say, show, when } from "./dom.js";
import { paged } from "./lists.js";
import { me } from "./me.js";
import { face, nameOf, pathOf, person } from "./names.js";
import { send } from "./outbox.js";
import { searchFor, showPosts } from "./posts.js";
import { decisionNotice } from "./reasons.js";
import { threadControls } from "./threads.js";

const postID = (post) => post.post_id;

/** A list of posts. New ones by others wait behind a button. */
export function posts(path, parameters, empty) {
  const waits = (post) => String(post.shared_by ?? post.user_id) !== me();
  return paged({ path, parameters, items: (answer) => answer.posts, key: postID, list: make("div", { class: "posts" }), draw: showPosts, empty, older: "Older posts", waits });
}

export function home() {
  const hint = [make("a", { href: "#/people" }, "Follow somebody"), " to fill your timeline."];
  return { title: "Home", composer: true, ...posts(`users/${pathOf(me())}/timeline`, {}, hint) };
}

export function forYou() {
  const all = paged({ path: "for-you", parameters: { as: me() }, items: (answer) => answer.posts, key: postID, list: make("div", { class: "posts" }), draw: showPosts, empty: "Nobody else has posted yet.", isRanked: true });
  return { title: "For you", elements: [make("h2", {}, "Posts for you"), ...all.elements], refresh: all.refresh };
}

export function saved() {
  const all = paged({ path: `users/${pathOf(me())}/saved`, items: (answer) => answer.posts.map((post) => ({ ...post, saved: true })), key: postID, list: make("div", { class: "posts" }), draw: showPosts, empty: "Choose “Save for later” in a post's menu to keep it here." });
  return { title: "Saved", elements: [make("h2", {}, "Saved posts"), ...all.elements], refresh: all.refresh };
}

export function search(_, parameters) {
  const field = make("input", { id: "query", type: "search", autocomplete: "off", dir: "auto", placeholder: "Words, #tag or from:@handle" });
  field.value = parameters.get("q") ?? "";
  const found = make("div", { class: "posts" });
  const form = make("form", { id: "find", role: "search", onsubmit: (event) => event.preventDefault() }, make("label", { for: "query" }, "Search all posts"), field);
  const page = { title: "Search", elements: [form, found] };
  let results;
  let asked = 0;
  async function look() {
    const mine = ++asked;
    const next = posts("search", { q: field.value.trim(), as: me() }, "No post has all of these words.");
    await next.refresh().catch((problem) => {
      if (mine !== asked) return;
      // The former words' results must not pass for these. The next refresh searches again.
      results = undefined;
      found.replaceChildren();
      throw problem;
    });
    // Ignore the answer if the user has typed more meanwhile.
    if (mine !== asked) return;
    results = next;
    found.replaceChildren(...next.elements);
    await next.fill();
    if (mine === asked && field.value) say(`${count(next.count(), "post")}${next.hasMore() ? " or more" : ""}`);
  }
  let pause;
  field.addEventListener("input", () => {
    clearTimeout(pause);
    pause = setTimeout(() => {
      history.replaceState(null, "", field.value ? `#/search?q=${encodeURIComponent(field.value)}` : "#/search");
      look().catch(page.failed);
    }, 120);
  });
  page.refresh = (after) => (results ? results.refresh(after) : look());
  return page;
}

/** Who reads a post or a profile. Links from the moderators' page ask for what blocks and sanctions hide. */
export const viewer = (parameters) => ({ as: me(), moderate: parameters.has("moderate") });

export function post([id], parameters) {
  const controls = threadControls();
  const thread = make("div", { class: "posts thread" });
  const figures = make("p", { class: "counts" });
  const audience = make("span", { class: "hint" });
  let shown;
  const comments = paged({
    path: `posts/${pathOf(id)}/thread`, parameters: viewer(parameters), key: postID, list: make("div", { class: "posts comments" }), draw: showPosts, empty: "No comments yet.", older: "Older comments",
    items(answer) {
      // The address may have a share, or an imported post's own id.
      id = answer.post.post_id;
      if (!shown && !answer.post.placeholder) send({ type: "view", user_id: me(), post_id: id, millis: 0 });
      shown = answer.post;
      const all = [...answer.above, answer.post];
      controls.update(all[0]);
      const keeper = String(all[0].user_id);
      // A new reply has the audience of the thread, also below a reply that has stayed private after an unlock.
      const isPrivate = all[0].placeholder ? shown.private : all[0].private;
      audience.replaceChildren(...(isPrivate ? [icon("lock"), ` Followers of ${nameOf(keeper)} only`] : [icon("globe"), " Public"]));
      showPosts(thread, all.map((one) => ({ ...one, keeper })));
      return answer.replies.map((one) => ({ ...one, keeper }));
    },
  });
  const below = make("div", { class: "posts", hidden: true });
  const field = make("textarea", { id: "answer", dir: "auto", rows: 2, maxlength: 2000, required: true });
  const write = make(
    "form",
    {
      class: "card",
      onsubmit: (event) => {
        event.preventDefault();
        const words = field.value.trim();
        if (words) send({ type: "comment", user_id: me(), post_id: id, text: words });
        field.value = "";
      },
    },
    make("label", { for: "answer" }, "Your comment"),
    field,
    make("div", { class: "step" }, audience, make("button", { class: "primary" }, "Comment"))
  );
  async function refresh(after) {
    try {
      await comments.refresh(after);
      below.hidden = false;
      figures.hidden = Boolean(shown.placeholder) || parameters.has("moderate");
      // A reply that the user has begun must not vanish.
      write.hidden = figures.hidden || (shown.can_reply === false && !field.value);
      if (figures.hidden) return;
      const { views } = await ask(query(`posts/${pathOf(id)}/views`, { as: me(), after }));
      const likes = make("a", { href: `#/likes/${pathOf(id)}` }, count(shown.likes, "like"));
      const fresh = make("p", {}, likes, make("span", {}, `${count(views, "view")} in 7 days`));
      if (fresh.textContent !== figures.textContent) figures.replaceChildren(...fresh.childNodes);
    } catch (problem) {
      // 400 means that the address has no post's id.
      if (problem.status !== 404 && problem.status !== 400) throw problem;
      thread.replaceChildren(make("p", { class: "empty" }, "This post was deleted, or you cannot see it."));
      below.hidden = true;
    }
  }
  below.append(figures, controls, write, ...comments.elements);
  return { title: "Post", elements: [thread, below], refresh };
}

/** A list of lines. A line that changes is created again. */
export function lines(path, name, key, empty, line) {
  return paged({ path, items: (answer) => answer[name], key, list: make("ul", { class: "rows" }), draw: (list, items) => show(list, items, JSON.stringify, line), empty });
}

const did = { like: "liked", comment: "commented on", share: "shared", mention: "mentioned you in", follow: "followed you", follow_request: "asked to follow you", follow_accepted: "accepted your follow request" };
const inboxPath = () => `users/${pathOf(me())}/notifications`;
const noticeKey = ({ kind, post_id: id, time }) => `${time} ${kind} ${id}`;

export const unread = (after) => ask(query(`users/${pathOf(me())}/unread`, { after }));

export function inbox() {
  const user = me();
  /** Notifications keep their badges while the page is open. */
  const fresh = new Set();
  let newest = 0;
  let hasUnread = false;
  const notices = lines(inboxPath(), "notifications", noticeKey, "Nobody has reacted yet.", (notice) => {
    const { kind, post_id: id, people, names, time, text } = notice;
    if (notice.unread) {
      fresh.add(noticeKey(notice));
      hasUnread = true;
    }
    newest = Math.max(newest, time);
    const badge = fresh.has(noticeKey(notice)) && make("span", { class: "badge" }, "new");
    const decision = decisionNotice(notice);
    if (decision) return make("li", {}, make("div", {}, decision, make("small", {}, when(time))), badge);
    const who = [person(names[0]), people > 1 && ` and ${count(people - 1, "other")}`];
    const what = id ? [` ${did[kind]} `, make("a", { href: `#/post/${pathOf(id)}` }, kind === "mention" ? "a post" : "your post")] : ` ${did[kind]}`;
    const body = make("div", {}, who, what, text ? make("p", { class: "excerpt", dir: "auto" }, text) : null, make("small", {}, when(time)));
    return make("li", {}, face(names[0]), body, kind === "follow_request" && make("a", { href: "#/people" }, "Answer"), badge);
  });
  async function refresh(after) {
    await notices.refresh(after);
    if (!hasUnread || !notices.elements[0].isConnected || document.hidden) return;
    hasUnread = false;
    send({ type: "mark_read", user_id: user, until: newest });
  }
  return card("Inbox", { elements: notices.elements, refresh });
}

export function trends() {
  const rows = lines("trends", "trends", ({ tag }) => tag, "No trends now. A trend needs five people in five minutes.", ({ tag, people, usual }) => {
    const times = usual < 1 ? "less than 1" : Math.round(usual);
    return make("li", {}, make("div", {}, make("a", { class: "tag", href: searchFor(`#${tag}`), dir: "auto" }, `#${tag}`), make("small", {}, `${count(people, "person", "people")} in 5 minutes, usually ${times}`)));
  });
  return card("Trends", rows);
}

export function card(title, { elements, refresh }) {
  return { title, elements: [make("section", { class: "card" }, make("h2", {}, title), ...elements)], refresh };
}
