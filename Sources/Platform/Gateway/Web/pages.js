// Each page is a function of the parts of the address. It creates its elements at once. `refresh(after)` loads its data, which
// then includes the event at `after`, a position in the log.

import { ask, query } from "./api.js";
import { count, make, say, show, when } from "./dom.js";
import { authorOf } from "./ids.js";
import { act, isDone, me } from "./me.js";
import { send } from "./outbox.js";
import { face, person, showPosts } from "./posts.js";

/** A line that says how old the results are. Hidden while they are up to date. Screen readers read it once, not every second. */
function old() {
  const note = make("p", { class: "behind", hidden: true });
  note.tell = (behind) => {
    const seconds = Math.round(behind / 1000);
    const isFresh = behind !== null && seconds < 3;
    note.textContent = behind === null ? "Results are not ready yet." : `These results are ${count(seconds, "second")} old. They will update by themselves.`;
    if (note.hidden && !isFresh) say(note.textContent);
    note.hidden = isFresh;
  };
  return note;
}

/** A list of posts, the newest first, with a button for older ones. */
function posts(path, parameters, empty) {
  const list = make("div", { class: "posts" });
  const nothing = make("p", { class: "empty", hidden: true }, empty);
  const behind = old();
  const more = make("button", { type: "button", hidden: true, onclick: older }, "Older posts");
  let shown = [];
  let next;

  function draw() {
    showPosts(list, shown);
    nothing.hidden = shown.length > 0;
    more.hidden = !next;
  }
  async function older() {
    const page = await ask(query(path, { ...parameters, before: next }));
    const known = new Set(shown.map((post) => post.post_id));
    shown = [...shown, ...page.posts.filter((post) => !known.has(post.post_id))];
    next = page.next;
    draw();
  }
  async function refresh(after) {
    const page = await ask(query(path, { ...parameters, after }));
    behind.tell(page.behind_ms);
    // Keep older posts that were loaded before.
    const last = page.posts.at(-1)?.post_id;
    const place = page.next ? shown.findIndex((post) => post.post_id === last) : -1;
    if (place < 0 || shown.length <= page.posts.length) next = page.next;
    const first = new Set(page.posts.map((post) => post.post_id));
    shown = [...page.posts, ...(place < 0 ? [] : shown.slice(place + 1).filter((post) => !first.has(post.post_id)))];
    draw();
  }
  return { elements: [behind, list, nothing, more], refresh, count: () => shown.length };
}

export function home() {
  const hint = ["Nothing here yet. ", make("a", { href: "#/people" }, "Follow somebody"), ", or read ", make("a", { href: "#/search" }, "all posts"), "."];
  return { title: "Home", composer: true, ...posts(`users/${me()}/timeline`, {}, hint) };
}

export function search(_, parameters) {
  const field = make("input", { id: "query", type: "search", autocomplete: "off", placeholder: "Words, #tag or from:7" });
  field.value = parameters.get("q") ?? "";
  const found = make("div");
  const form = make("form", { id: "find", role: "search", onsubmit: (event) => event.preventDefault() }, make("label", { for: "query" }, "Search all posts"), field);
  const page = { title: "Search", elements: [form, found] };
  let results;
  let asked = 0;
  async function look() {
    const mine = ++asked;
    const next = posts("search", { q: field.value.trim(), as: me() }, "No post has all of these words.");
    await next.refresh();
    // Ignore the answer if the user has typed more meanwhile.
    if (mine !== asked) return;
    results = next;
    found.replaceChildren(...next.elements);
    if (field.value) say(`${count(next.count(), "post")}${next.count() < 50 ? "" : " or more"}`);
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

export function post([id]) {
  const thread = make("div", { class: "posts" });
  const comments = make("div", { class: "posts comments" });
  const field = make("textarea", { id: "answer", rows: 2, maxlength: 2000, required: true });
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
    make("button", { class: "primary" }, "Comment")
  );
  async function refresh(after) {
    try {
      const answer = await ask(query(`posts/${encodeURIComponent(id)}`, { as: me(), after }));
      showPosts(thread, [answer.post]);
      showPosts(comments, answer.comments);
    } catch (problem) {
      // 400 means that the address has no post's id.
      if (problem.status !== 404 && problem.status !== 400) throw problem;
      thread.replaceChildren(make("p", { class: "empty" }, "This post was deleted or never existed."));
      write.hidden = true;
    }
  }
  return { title: "Post", elements: [thread, write, comments], refresh };
}

/** A button to follow or unfollow a user. `update` takes the gateway's answer whether the user is followed. */
function follow(user) {
  let told;
  const button = make("button", {
    type: "button",
    onclick: () => {
      act(isDone("follow", user, told) ? "unfollow" : "follow", { target_id: user });
      button.update(told);
    },
  });
  button.update = (isTold) => {
    told = isTold;
    const follows = isDone("follow", user, told);
    button.textContent = follows ? "Following" : "Follow";
    button.setAttribute("aria-label", follows ? `Stop following user ${user}` : `Follow user ${user}`);
  };
  // Recommended users are not followed yet.
  button.update(false);
  return button;
}

export function user([text]) {
  const number = Number(text);
  if (!Number.isSafeInteger(number) || number < 1) return { title: "User", elements: [make("p", { class: "empty" }, "There is no such user.")], refresh() {} };
  const button = number !== me() && follow(number);
  const head = make("ul", { class: "card rows" }, make("li", {}, face(number), make("div", {}, make("h2", {}, `User ${number}`)), button));
  const written = posts("search", { q: `from:${number}`, as: me() }, "No posts yet.");
  async function refresh(after) {
    await written.refresh(after);
    if (button) button.update((await ask(query(`users/${me()}/following`, { after }))).following.includes(number));
  }
  return { title: `User ${number}`, elements: [head, ...written.elements], refresh };
}

/** A list of lines. A line that changes is created again. */
function lines(path, name, empty, line) {
  const list = make("ul", { class: "rows" });
  const nothing = make("p", { class: "empty", hidden: true }, empty);
  const behind = old();
  async function refresh(after) {
    const answer = await ask(query(path(), { after }));
    behind.tell(answer.behind_ms);
    show(list, answer[name], JSON.stringify, (item) => make("li", {}, line(item)));
    nothing.hidden = answer[name].length > 0;
  }
  return { elements: [behind, list, nothing], refresh };
}

const did = { like: "liked", comment: "commented on", share: "shared", follow: "followed you" };

export function inbox() {
  const notices = lines(() => `users/${me()}/notifications`, "notifications", "Nobody has reacted yet.", ({ kind, post_id: id, people, names, time }) => {
    const others = people - 1;
    const who = [person(names[0]), others > 0 && ` and ${count(others, "other")}`];
    const what = id ? [` ${did[kind]} `, make("a", { href: `#/post/${id}` }, authorOf(id) === me() ? "your post" : "a post")] : ` ${did[kind]}`;
    return [face(names[0]), make("div", {}, who, what, make("small", {}, when(time)))];
  });
  return card("Inbox", notices);
}

export function trends() {
  const rows = lines(() => "trends?minutes=5", "trends", "No trends now. A trend needs five people in five minutes.", ({ tag, people, usual }) => {
    const times = usual < 1 ? "less than 1" : Math.round(usual);
    return make("div", {}, make("a", { href: `#/search?q=${encodeURIComponent(`#${tag}`)}` }, `#${tag}`), make("small", {}, `${count(people, "person", "people")} in 5 minutes, usually ${times}`));
  });
  return card("Trends", rows);
}

export function people() {
  const rows = lines(() => `users/${me()}/recommendations`, "recommendations", "Like or follow somebody to get recommendations here.", ({ user_id: id, because, followed_by: friend }) => [
    face(id),
    make("div", {}, person(id), make("small", {}, because ? ["because of your interest in ", person(because)] : ["followed by ", person(friend)])),
    follow(id),
  ]);
  return card("Who to follow", rows);
}

function card(title, { elements, refresh }) {
  return { title, elements: [make("section", { class: "card" }, make("h2", {}, title), ...elements)], refresh };
}
