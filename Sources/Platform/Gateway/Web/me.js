// The user of this page, and what this user likes, shared and follows. The gateway knows this, also from other browsers.
// Here we store only recent actions that the gateway does not return yet.

import { outbox, send, waiting } from "./outbox.js";

const undoes = { unlike: "like", unfollow: "follow" };

/** Recent actions: `like:POST` is true, or false if the like was removed. */
const recent = new Map();

const nameOf = ({ type, post_id: post, target_id: user }) => `${undoes[type] ?? type}:${post ?? user}`;
const note = (event) => recent.set(nameOf(event), !undoes[event.type]);

export const me = () => Number(localStorage.getItem("me")) || 7;

export function become(user) {
  localStorage.setItem("me", user);
  recent.clear();
  waiting().filter((event) => event.user_id === me()).forEach(note);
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

outbox.addEventListener("refused", ({ detail }) => recent.delete(nameOf(detail.event)));
become(me());
