// The pages about people: a profile, its followers, who liked a post, and whom to follow.

import { accountButtons, removeFollowerButton, requests } from "./account.js";
import { ask, askIfExists, query } from "./api.js";
import { count, icon, make, show } from "./dom.js";
import { paged } from "./lists.js";
import { act, isDone, me } from "./me.js";
import { face, handle, lockOf, lookOf, nameOf, pathOf, person, remember } from "./names.js";
import { send } from "./outbox.js";
import { card, lines, posts, viewer } from "./pages.js";
import { role, withReason } from "./reasons.js";

/** @typedef {import("./names.js").User} User */

/** The words on each button, before and after the user has done it, and the verb that undoes it. */
const VERBS = { follow: ["Follow", "Following", "Stop following"], mute: ["Mute", "Unmute", "Unmute"], block: ["Block", "Unblock", "Unblock"] };

/**
 * A button that follows, mutes or blocks a user, or ends this. `update` takes what the gateway says about it.
 * @param {keyof VERBS} kind @param {User} user @param {boolean} [told]
 */
function bond(kind, user, told = false) {
  const button = make("button", { type: "button", class: kind === "block" && "danger" });
  button.onclick = () => {
    act(isDone(kind, user, told) ? `un${kind}` : kind, { target_id: String(user) });
    button.update(told);
  };
  button.update = (/** @type {boolean} */ isTold) => {
    const holds = isDone(kind, user, (told = isTold));
    const verbs = button.needsConsent ? ["Ask to follow", "Requested", "Withdraw your request to"] : VERBS[kind];
    button.textContent = verbs[holds ? 1 : 0];
    button.setAttribute("aria-label", `${verbs[holds ? 2 : 0]} ${nameOf(user)}`);
  };
  button.update(told);
  return button;
}

/** @param {User} user @param {unknown} below @param {unknown} [button] */
const row = (user, below, button) => make("li", {}, face(user), make("div", {}, person(user), make("small", {}, below)), button);

/** A form for the user's own profile. It sends only the edited fields, because another device may have changed the others. */
function profileForm() {
  const parts = { name: "Name", handle: "Handle", picture: "Address of your picture", bio: "About you" };
  const fields = Object.keys(parts).map((name) => make(name === "bio" ? "textarea" : "input", { name, dir: "auto", maxlength: name === "name" || name === "handle" ? 40 : 1000 }));
  const form = make("form", {}, Object.values(parts).map((label, index) => make("label", {}, label, fields[index])), make("button", { class: "primary" }, "Save"));
  const details = make("details", {}, make("summary", {}, "Change your profile"), form);
  /** @type {Record<string, string>} */
  const stored = {};
  const isEdited = (/** @type {HTMLInputElement} */ field) => field.value !== (stored[field.name] ?? "");
  details.update = (/** @type {Record<string, string | null>} */ profile) => {
    for (const field of fields) {
      const value = (profile[field.name] ?? "").replace(/\r\n?/g, "\n");
      if (!isEdited(field)) field.value = value;
      stored[field.name] = value;
    }
  };
  form.onsubmit = (/** @type {Event} */ event) => {
    event.preventDefault();
    const edited = fields.filter(isEdited);
    for (const field of edited) field.value = field.value.trim();
    if (edited.length) send({ type: "profile", user_id: me(), ...Object.fromEntries(edited.map((field) => [field.name, field.value])) });
    details.open = false;
  };
  return details;
}

/**
 * @param {string[]} parts the user's id, and perhaps `followers` or `following`
 * @param {URLSearchParams} parameters
 */
export function user([id = "", part], parameters) {
  const path = `users/${pathOf(id)}`;
  const isMe = id === me();
  const buttons = isMe ? [] : [bond("follow", id), bond("mute", id), bond("block", id)];
  const about = make("div");
  const does = make("div", { class: "buttons", hidden: true }, buttons);
  const head = make("section", { class: "card profile" }, about, does);
  const form = profileForm();
  const account = accountButtons();
  const remover = (/** @type {User} */ follower) => isMe && removeFollowerButton(follower);
  function list() {
    if (part === "followers") return users("Followers", path, "followers", "No followers to show.", remover);
    if (part === "following" && isMe) return following();
    return posts(`${path}/posts`, viewer(parameters), "No posts to show.");
  }
  const below = list();
  const lists = make("div", { class: "posts" }, below.elements);
  let look = "";

  /** @param {string} after */
  async function refresh(after) {
    const profile = (await askIfExists(query(path, { ...viewer(parameters), after })))?.user;
    const exists = profile && (isMe || parameters.has("moderate") || (await isInUse(profile)));
    does.hidden = lists.hidden = !exists;
    if (!exists) {
      look = "";
      return about.replaceChildren(make("p", { class: "empty" }, "There is no such user."));
    }
    remember([{ ...profile, user_id: id }]);
    if (!isMe) {
      buttons[0].needsConsent = profile.locked && !profile.followed;
      buttons[0].hidden = profile.blocked;
    }
    form.update(profile);
    account.update(Boolean(profile.locked));
    [profile.followed || Boolean(profile.requested), profile.muted, profile.blocked].forEach((told, index) => buttons[index]?.update(told));
    if (isMe && !does.firstChild) does.append(form, account);
    if (!isMe && does.children.length === buttons.length) {
      does.append(withReason("report", { target_id: id }), role.isModerator ? withReason("suspend", { target_id: id }) : "");
    }
    if (look !== (look = JSON.stringify(profile))) {
      document.title = `${nameOf(id)} · StreamSocial`;
      // Only users themselves may read whom they follow.
      const followed = make(isMe ? "a" : "span", { href: isMe && `#/user/${pathOf(id)}/following` }, count(profile.following, "following", "following"));
      const counts = make("p", { class: "counts" }, make("a", { href: `#/user/${pathOf(id)}` }, count(profile.posts, "post")), make("a", { href: `#/user/${pathOf(id)}/followers` }, count(profile.followers, "follower")), followed);
      about.replaceChildren(face(id), make("h2", {}, make("bdi", {}, nameOf(id)), lockOf(id)), handle(id) ?? "", make("p", { class: "bio", dir: "auto" }, profile.bio), counts);
      if (profile.locked) about.append(make("p", { class: "private" }, "This account is private. Only accepted followers see its posts."));
      const suspension = isMe ? "Your account is suspended. Nobody sees you or your posts." : "This account is suspended.";
      if (profile.suspended) about.append(make("p", { class: "waiting" }, suspension));
    }
    await below.refresh(after);
  }
  return { title: "Profile", elements: [head, lists], refresh };
}

/**
 * Users need no registration, so the gateway has a profile for any id. Its search finds only ids that have acted.
 * @param {Record<string, unknown>} profile
 */
async function isInUse({ user_id: id, ...rest }) {
  if (Object.values(rest).some(Boolean)) return true;
  const found = await askIfExists(query("people", { q: id, as: me() }));
  return !found || found.people.includes(id);
}

/** Those whom the user follows, or has asked to follow. */
function following() {
  const list = make("ul", { class: "rows" });
  const nothing = make("p", { class: "empty", hidden: true }, "You follow nobody yet.");
  /** @param {string} after */
  async function refresh(after) {
    const { following: followed, requested = [] } = await ask(query(`users/${pathOf(me())}/following`, { after }));
    show(list, [...requested, ...followed], (/** @type {User} */ id) => `${id} ${requested.includes(id)}`, (/** @type {User} */ id) => {
      const button = bond("follow", id, true);
      button.needsConsent = requested.includes(id);
      button.update(true);
      return row(id, handle(id), button);
    });
    nothing.hidden = list.children.length > 0;
  }
  return card("Following", { elements: [list, nothing], refresh });
}

/** @param {HTMLElement} list @param {User[]} all @param {(id: User) => unknown} [button] */
const showUsers = (list, all, button) => show(list, all, (/** @type {User} */ id) => id + lookOf(id), (/** @type {User} */ id) => row(id, handle(id), button?.(id)));

/**
 * @param {string} title @param {string} path @param {string} name the list's name in addresses and answers
 * @param {string} empty @param {(id: User) => unknown} [button]
 */
function users(title, path, name, empty, button) {
  return card(title, paged({
    path: `${path}/${name}`, parameters: { as: me() }, items: (answer) => /** @type {User[]} */ (answer[name]), key: String,
    list: make("ul", { class: "rows" }), empty, draw: (list, all) => showUsers(list, all, button),
  }));
}

/** @param {string[]} parts the post's id */
export const likes = ([id = ""]) => users("Liked by", `posts/${pathOf(id)}`, "likes", "Nobody has liked it yet.");

/** A field that finds people while the user types. */
function finder() {
  const field = make("input", { id: "query", type: "search", autocomplete: "off", dir: "auto", maxlength: 100, placeholder: "Name or @handle" });
  const list = make("ul", { class: "rows" });
  const nothing = make("p", { class: "empty", hidden: true }, "Nobody has this name or handle.");
  async function refresh() {
    const q = field.value.trim();
    const found = q ? (await ask(query("people", { q, as: me(), limit: 20 }))).people : [];
    // Ignore the answer if the user has typed more meanwhile.
    if (q !== field.value.trim()) return;
    showUsers(list, found);
    nothing.hidden = !q || found.length > 0;
  }
  let pause = 0;
  field.oninput = () => {
    clearTimeout(pause);
    pause = setTimeout(refresh, 120);
  };
  const search = make("div", { id: "find", role: "search" }, make("label", { for: "query" }, "Find people"), field);
  return { elements: [make("section", { class: "card" }, search, list, nothing)], refresh };
}

/** The replies that the user has hidden. */
function hiddenReplies() {
  /** @typedef {{ post_id: string, user_id: User, text: string }} Reply */
  const all = lines(`users/${pathOf(me())}/hidden`, "posts", (/** @type {Reply} */ reply) => reply.post_id, "", (/** @type {Reply} */ reply) =>
    row(reply.user_id, make("bdi", { class: "excerpt" }, reply.text), make("button", { type: "button", onclick: () => act("unhide", { post_id: reply.post_id }) }, "Show again"))
  );
  const { elements } = card("Hidden replies", all);
  elements[0].hidden = true;
  /** @param {string} after */
  async function refresh(after) {
    await all.refresh(after);
    elements[0].hidden = all.count() === 0;
  }
  return { elements, refresh };
}

/** @typedef {{ user_id: User, because?: User, followed_by?: User, follows_you?: boolean, nearby?: boolean, popular?: boolean }} Suggestion */

/** @param {Suggestion} suggestion */
function reasonFor(suggestion) {
  if (suggestion.because) return ["similar to ", person(suggestion.because)];
  if (suggestion.followed_by) return ["followed by ", person(suggestion.followed_by)];
  if (suggestion.follows_you) return "follows you";
  if (suggestion.nearby) return "in your wider circle";
  return suggestion.popular ? "popular" : "recently active";
}

export function suggested() {
  const list = make("ul", { class: "rows suggested" });
  const nothing = make("p", { class: "empty" }, "Loading…");
  /** @type {Suggestion[]} */
  let found = [];

  /** @param {User} id */
  function dismissButton(id) {
    function onclick() {
      act("dismiss_suggestion", { target_id: String(id) });
      draw();
      document.getElementById("main")?.focus({ preventScroll: true });
    }
    const label = `Do not suggest ${nameOf(id)} again`;
    return make("button", { type: "button", class: "dismiss", "aria-label": label, title: label, onclick }, icon("close"));
  }

  function draw() {
    const shown = found.filter((one) => !isDone("dismiss_suggestion", one.user_id));
    show(list, shown, JSON.stringify, (/** @type {Suggestion} */ one) => row(one.user_id, reasonFor(one), [bond("follow", one.user_id), dismissButton(one.user_id)]));
    nothing.textContent = "There is nobody to suggest yet.";
    nothing.hidden = shown.length > 0;
  }

  /** @param {string} after */
  async function refresh(after) {
    const { recommendations } = await ask(query(`users/${pathOf(me())}/recommendations`, { after, limit: 20 }));
    // A button must not move away under the pointer.
    if (!list.matches(":hover")) found = recommendations;
    draw();
  }
  return card("Who to follow", { elements: [list, nothing], refresh });
}

/**
 * Those whom the user has muted or blocked.
 * @param {"mute" | "block"} kind
 * @param {string} title
 */
function hidden(kind, title) {
  const list = make("ul", { class: "rows" });
  const section = make("section", { class: "card", hidden: true }, make("h2", {}, title), list);
  /** @param {string} after */
  async function refresh(after) {
    const users = (await ask(query(`users/${pathOf(me())}/${kind}s`, { after })))[`${kind}s`];
    show(list, users, String, (/** @type {User} */ id) => row(id, handle(id), bond(kind, id, true)));
    section.hidden = users.length === 0;
  }
  return { elements: [section], refresh };
}

export function people() {
  const parts = [finder(), requests(), hidden("mute", "Muted"), hidden("block", "Blocked"), hiddenReplies(), suggested()];
  const refresh = (/** @type {string} */ after) => Promise.all(parts.map((part) => part.refresh(after)));
  return { title: "Who to follow", elements: parts.flatMap((part) => part.elements), refresh };
}
