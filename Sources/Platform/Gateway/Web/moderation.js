// The moderators' page: the queue of reports, and the decisions so far.

import { count, make, when } from "./dom.js";
import { me } from "./me.js";
import { bioOf, face, handle, pathOf, person } from "./names.js";
import { card, lines } from "./pages.js";
import { fold, pictures } from "./posts.js";
import { duration, withReason } from "./reasons.js";

/** @typedef {import("./names.js").User} User */
/** @typedef {{ id: string, time: number, user_id: User | null, reason: string | null }} Statement */
/** @typedef {{ time: number, content: Record<string, unknown> }} Evidence */
/**
 * @typedef {object} Subject
 * @property {User} target_id
 * @property {boolean} suspended
 * @property {string} [post_id]
 * @property {boolean} [taken_down]
 * @property {string | null} [text]
 * @property {unknown} [attachments]
 * @property {number} [edited]
 * @property {boolean} [deleted]
 * @property {boolean} [private]
 * @property {Evidence[]} [evidence]
 */

/** @type {Record<string, string>} */
const DID = { take_down: "took this down", restore: "restored this", suspend: "suspended this user", unsuspend: "ended the suspension", dismiss: "dismissed the reports" };

/** @param {Subject} subject */
const named = ({ post_id: post, target_id: user }) => (post ? { post_id: post } : { target_id: String(user) });

/** @param {Statement} statement @param {string} verb */
const said = ({ user_id: user, reason, time }, verb) =>
  make("small", {}, user === null ? "A deleted account" : person(user), ` ${verb} `, when(time), reason && [": ", make("bdi", {}, reason)]);

/**
 * What a post or a profile said when it was reported. Null if the post still says the same.
 * @param {Evidence} evidence @param {Subject} subject
 */
function asReported({ time, content }, subject) {
  const { text, attachments = null, name, handle: shortName, picture, bio } = content;
  if (subject.post_id && text === subject.text && JSON.stringify(attachments) === JSON.stringify(subject.attachments ?? null)) return null;
  const words = make("p", { class: "words", dir: "auto" }, [text, name, shortName, picture, bio].filter(Boolean).join("\n"));
  const images = make("div", { class: "images" }, pictures({ attachments }));
  return make("blockquote", {}, make("small", {}, "As reported ", when(time)), words, fold(words, words.textContent), images);
}

/** @param {Subject} subject @param {unknown[]} notes @param {unknown[]} buttons */
function item(subject, notes, buttons) {
  const { target_id: user, post_id: post, text, edited, attachments } = subject;
  const href = `#/${post ? "post" : "user"}/${pathOf(post ?? user)}?moderate`;
  const isClosed = subject.private && text === null;
  const kind = make("a", { class: "time", href: subject.deleted || isClosed ? null : href }, post ? "post" : "account");
  const evidence = (subject.evidence ?? []).map((one) => asReported(one, subject));
  const by = make("p", { class: "by" }, person(user), handle(user), make("span", {}, kind, edited ? ", edited " : "", edited ? when(edited) : ""));
  const absence = isClosed ? "This post is private. Moderators can read it only while its case is open." : "This post was deleted.";
  const content = (post ? (text ?? absence) : bioOf(user)) ?? "";
  const words = make("p", { class: "words", dir: "auto" }, content);
  const isOwnCase = String(user) === me() && buttons.some(Boolean);
  const choices = isOwnCase ? make("small", {}, "Another moderator must decide your own case.") : buttons;
  const body = make("div", {}, by, words, fold(words, content), make("div", { class: "images" }, pictures({ attachments })), evidence, notes, make("div", { class: "buttons" }, choices));
  return make("li", { class: "case" }, face(user), body);
}

/** @param {Subject & { people: number, reports: Statement[] }} entry */
function waiting(entry) {
  const { people, reports, post_id: post, target_id: user } = entry;
  const others = people > reports.length && make("small", {}, `and ${count(people - reports.length, "other")}`);
  const removals = post && !entry.deleted ? [withReason("take_down", named(entry)), withReason("erase", named(entry))] : [];
  const buttons = [withReason("dismiss", named(entry)), ...removals, withReason("suspend", { target_id: String(user) })];
  const notes = reports.map((report) => {
    const note = said(report, "reported this");
    if (report.user_id !== null) note.append(withReason("dismiss_sender", { reporter_id: String(report.user_id) }));
    return note;
  });
  return item(entry, [...notes, others], buttons);
}

/** @param {Subject & Statement & { type: string, until?: number, erase?: boolean, reporter_id?: User }} entry */
function decided(entry) {
  const undo = entry.type === "take_down" && entry.taken_down ? "restore" : entry.type === "suspend" && entry.suspended ? "unsuspend" : null;
  const verb = entry.reporter_id ? "dismissed all reports by this user" : DID[entry.type] + duration(entry);
  return item(entry, [said(entry, verb)], [undo && !entry.deleted && withReason(undo, named(entry))]);
}

export function moderation() {
  const parts = [
    card("Reports", lines("moderation/queue", "queue", (/** @type {Subject} */ entry) => JSON.stringify(named(entry)), "No report is waiting.", waiting)),
    card("Decisions", lines("moderation/decisions", "decisions", (/** @type {Statement} */ { id }) => id, "Nothing was decided yet.", decided)),
  ];
  const refresh = (/** @type {string} */ after) => Promise.all(parts.map((part) => part.refresh(after)));
  return { title: "Moderation", elements: parts.flatMap((part) => part.elements), refresh };
}
