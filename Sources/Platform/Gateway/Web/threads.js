// What users decide about a thread: its author limits who replies, and anybody can mute it.

import { make } from "./dom.js";
import { act, isDone, me } from "./me.js";

/** @typedef {{ post_id: string, user_id?: string | number, placeholder?: boolean, repliers?: string, thread_muted?: boolean }} FirstPost */

/** @type {Record<string, string>} */
const REPLIERS = { everybody: "Everybody", followers: "The author's followers", followed: "People whom the author follows", nobody: "Only the author" };

/** The line below a thread's posts. `update` takes the first of them. */
export function threadControls() {
  const choice = make("select", {}, Object.entries(REPLIERS).map(([value, words]) => make("option", { value }, words)));
  const limit = make("label", {}, "Who can reply ", choice);
  const note = make("span");
  const mute = make("button", { type: "button" });
  const element = make("div", { class: "controls", hidden: true }, limit, note, mute);
  /** The gateway's last word. Until it changes, the author's newer choice stays in the list. */
  let stored = "";
  element.update = (/** @type {FirstPost} */ first) => {
    const { post_id: id, repliers = "everybody" } = first;
    const isMine = String(first.user_id) === me();
    const isMuted = isDone("mute_thread", id, Boolean(first.thread_muted));
    element.hidden = Boolean(first.placeholder);
    limit.hidden = !isMine;
    if (repliers !== stored) choice.value = repliers;
    stored = repliers;
    choice.onchange = () => act("limit_replies", { post_id: id, repliers: choice.value });
    note.textContent = isMine || repliers === "everybody" ? "" : `${REPLIERS[repliers]} can reply.`;
    mute.textContent = isMuted ? "Unmute this thread" : "Mute this thread";
    mute.onclick = () => {
      act(isMuted ? "unmute_thread" : "mute_thread", { post_id: id });
      element.update(first);
    };
  };
  return element;
}
