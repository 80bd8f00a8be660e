// A user's own account: who sees it, who waits to follow it, its copy, and its end.

import { make } from "./dom.js";
import { act, me } from "./me.js";
import { face, handle, pathOf, person } from "./names.js";
import { send } from "./outbox.js";
import { card, lines } from "./pages.js";
import { withDialog } from "./reasons.js";

/** @typedef {import("./names.js").User} User */

/**
 * A button that accepts, declines or removes a follower.
 * @param {"accept_follower" | "remove_follower"} type @param {string} verb @param {User} user
 */
export const followerButton = (type, verb, user) =>
  make("button", { type: "button", onclick: () => act(type, { target_id: String(user) }) }, verb);

/** Those who have asked to follow the user. The card is hidden while there is nobody. */
export function requests() {
  /** @param {User} user */
  function line(user) {
    const who = make("div", {}, person(user), make("small", {}, handle(user)));
    const accept = followerButton("accept_follower", "Accept", user);
    return make("li", { "data-user": user }, face(user), who, accept, followerButton("remove_follower", "Decline", user));
  }
  function acceptShown() {
    for (const row of section.querySelectorAll("li")) act("accept_follower", { target_id: row.dataset.user });
  }
  const all = lines(`users/${pathOf(me())}/requests`, "requests", String, "", line);
  const acceptAll = make("button", { type: "button", class: "wide", onclick: acceptShown }, "Accept all of these");
  const [section] = card("Requests to follow you", { ...all, elements: [...all.elements, acceptAll] }).elements;
  section.hidden = true;
  /** @param {string} after */
  async function refresh(after) {
    await all.refresh(after);
    section.hidden = all.count() === 0;
    acceptAll.hidden = all.count() < 2;
  }
  return { elements: [section], refresh };
}

/** The buttons on the user's own profile. `update` takes whether the account is private. */
export function accountButtons() {
  /** @param {string} type @param {string} verb @param {string} effect */
  const button = (type, verb, effect) => withDialog(verb, effect, [], () => send({ type, user_id: me() }));
  const lock = button("lock", "Make private", "Only followers whom you accept will see your posts. Your present followers wait for that, too, under People. Your replies to public posts stay public.");
  const unlock = button("unlock", "Make public", "Everybody will see all your posts, also the earlier ones.");
  const copy = make("a", { href: `v1/users/${pathOf(me())}/export`, download: "account.jsonl" }, "Download your data");
  const end = button("account_deleted", "Delete account", "Your profile and all your posts will disappear. This cannot be undone.");
  const element = make("div", { class: "buttons account" }, lock, unlock, end, copy);
  element.update = (/** @type {boolean} */ isLocked) => {
    lock.hidden = isLocked;
    unlock.hidden = !isLocked;
  };
  return element;
}
