// The moderators' page: the queue of reports, and the decisions so far.

import { count, make, when } from "./dom.js";
import { bioOf, face, handle, pathOf, person } from "./names.js";
import { card, lines } from "./pages.js";
import { fold, pictures } from "./posts.js";
import { withReason } from "./reasons.js";

/** @typedef {import("./names.js").User} User */
/** @typedef {{ id: string, time: number, user_id: User, reason: string }} Statement */
/**
 * @typedef {object} Subject
 * @property {User} target_id
 * @property {boolean} suspended
 * @property {string} [post_id]
 * @property {boolean} [taken_down]
 * @property {string | null} [text]
 * @property {unknown} [attachments]
 * @property {number} [edited]
 */

/** @type {Record<string, string>} */
const DID = { take_down: "took this down", restore: "restored this", suspend: "suspended this user", unsuspend: "ended the suspension", dismiss: "dismissed the reports" };

/** @param {Subject} subject */
const named = ({ post_id: post, target_id: user }) => (post ? { post_id: post } : { target_id: String(user) });

/** @param {Statement} statement @param {string} verb */
const said = ({ user_id: user, reason, time }, verb) => make("small", {}, person(user), ` ${verb} `, when(time), ": ", make("bdi", {}, reason));

/** @param {Subject} subject @param {unknown[]} notes @param {unknown[]} buttons */
function item(subject, notes, buttons) {
  const { target_id: user, post_id: post, text, edited, attachments } = subject;
  const isShown = post && text !== null && !subject.taken_down && !subject.suspended;
  const kind = isShown ? make("a", { class: "time", href: `#/post/${pathOf(post)}` }, "post") : post ? "post" : "account";
  const by = make("p", { class: "by" }, person(user), handle(user), make("span", {}, kind, edited ? ", edited " : "", edited ? when(edited) : ""));
  const content = (post ? (text ?? "This post was deleted.") : bioOf(user)) ?? "";
  const words = make("p", { class: "words", dir: "auto" }, content);
  const body = make("div", {}, by, words, fold(words, content), make("div", { class: "images" }, pictures({ attachments })), notes, make("div", { class: "buttons" }, buttons));
  return make("li", { class: "case" }, face(user), body);
}

/** @param {Subject & { people: number, reports: Statement[] }} entry */
function waiting(entry) {
  const { people, reports, post_id: post, target_id: user } = entry;
  const others = people > reports.length && make("small", {}, `and ${count(people - reports.length, "other")}`);
  const buttons = [withReason("dismiss", named(entry)), post && withReason("take_down", named(entry)), withReason("suspend", { target_id: String(user) })];
  return item(entry, [...reports.map((report) => said(report, "reported this")), others], buttons);
}

/** @param {Subject & Statement & { type: string }} entry */
function decided(entry) {
  const undo = entry.type === "take_down" && entry.taken_down ? "restore" : entry.type === "suspend" && entry.suspended ? "unsuspend" : null;
  return item(entry, [said(entry, DID[entry.type])], [undo && withReason(undo, named(entry))]);
}

export function moderation() {
  const parts = [
    card("Reports", lines("moderation/queue", "queue", (/** @type {Subject} */ entry) => JSON.stringify(named(entry)), "No report is waiting.", waiting)),
    card("Decisions", lines("moderation/decisions", "decisions", (/** @type {Statement} */ { id }) => id, "Nothing was decided yet.", decided)),
  ];
  const refresh = (/** @type {string} */ after) => Promise.all(parts.map((part) => part.refresh(after)));
  return { title: "Moderation", elements: parts.flatMap((part) => part.elements), refresh };
}
