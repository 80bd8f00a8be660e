// A user's own account: who sees it, who waits to follow it, its copy, and its end.

import { make } from "./dom.js";
import { act, me } from "./me.js";
import { face, handle, nameOf, pathOf, person } from "./names.js";
import { send } from "./outbox.js";
import { card, lines } from "./pages.js";
import { button, withDialog } from "./widgets.js";

/** @typedef {import("./names.js").User} User */

/**
 * A button that accepts or declines a request.
 * @param {"accept_follower" | "remove_follower"} type @param {string} verb @param {User} user
 */
const followerButton = (type, verb, user) => button(verb, () => act(type, { target_id: String(user) }));

/** @param {User} user */
export function removeFollowerButton(user) {
  const effect = `${nameOf(user)} will no longer follow you, and is not notified.`;
  return withDialog("Remove", effect, [], () => act("remove_follower", { target_id: String(user) }), "danger");
}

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
  /** @param {string} type @param {object} [fields] */
  const change = (type, fields) => send({ type, user_id: me(), ...fields });
  const keep = make("input", { type: "checkbox", checked: true });
  const choice = [make("label", {}, keep, " Keep my current followers"), make("p", { class: "hint" }, "Otherwise they become requests, which you answer under People. Those whom you have accepted before stay.")];
  const lockEffect = "Only your followers will see your posts, and new ones need your approval. Your replies to public posts stay public.";
  const lock = withDialog("Make private", lockEffect, choice, () => change("lock", { keep_followers: keep.checked || undefined }));
  const unlock = withDialog("Make public", "Everybody will see all your posts and replies, also the earlier ones. What others replied while you were private stays private.", [], () => change("unlock"));
  const copy = make("a", { href: `v1/users/${pathOf(me())}/export`, download: "account.jsonl" }, "Download your data");
  const endEffect = "Your profile and all your posts will disappear. This cannot be undone.";
  const end = withDialog("Delete account", endEffect, [], () => change("account_deleted"), "danger");
  const element = make("div", { class: "account" }, lock, unlock, make("div", { class: "step" }, copy, end));
  element.update = (/** @type {boolean} */ isLocked) => {
    lock.hidden = isLocked;
    unlock.hidden = !isLocked;
  };
  return element;
}
