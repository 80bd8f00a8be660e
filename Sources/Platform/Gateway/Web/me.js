// The user of this page, and what this user likes, shared and follows. The gateway knows this, also from other browsers.
// Here we store only recent actions that the gateway does not return yet.

import { outbox, send, waiting } from "./outbox.js";

const undoes = { unlike: "like", unshare: "share", unsave: "save", unfollow: "follow", unmute: "mute", unblock: "block", unhide: "hide", unmute_thread: "mute_thread" };

/** Recent actions: `like:POST` is true, or false if the like was removed. */
const recent = new Map();

const nameOf = ({ type, post_id: post, target_id: user }) => `${undoes[type] ?? type}:${post ?? user}`;
const note = (event) => recent.set(nameOf(event), !undoes[event.type]);

/** Each tab has its own user. A new tab begins with the one that was chosen last. */
let current = sessionStorage.getItem("me") || localStorage.getItem("me") || "7";

/** Always a string. To the gateway, "7" and 7 are the same user. */
export const me = () => current;

export function become(user) {
  current = String(user);
  sessionStorage.setItem("me", user);
  localStorage.setItem("me", user);
  recent.clear();
  waiting().filter((event) => String(event.user_id) === me()).forEach(note);
}

/** Sends an action on a post (`post_id`) or a user (`target_id`). */
export function act(type, object) {
  note(send({ type, user_id: me(), ...object }));
}

/** Whether the user has done this. `told` is the gateway's answer. */
export function isDone(kind, what, told = false) {
  const name = `${kind}:${what}`;
  if (recent.get(name) === told && !waiting().some((event) => nameOf(event) === name)) recent.delete(name);
  return recent.get(name) ?? told;
}

/** Whether a mute or block of this user still waits to be sent. */
export const isHidden = (user) => waiting().some(({ type, target_id: target }) => (type === "mute" || type === "block") && target === String(user));

outbox.addEventListener("refused", ({ detail }) => recent.delete(nameOf(detail.event)));
become(me());
