// Reports and moderators' decisions. Each needs a reason, which a dialog asks for.

import { ask } from "./api.js";
import { make } from "./dom.js";
import { now } from "./ids.js";
import { me } from "./me.js";
import { outbox, send } from "./outbox.js";
import { toast, withDialog } from "./widgets.js";

/** @typedef {{ post_id: string } | { target_id: string } | { reporter_id: string }} Subject */

/** The words on each button, what the dialog explains, and what is announced afterwards. */
const WORDS = {
  report: ["Report", "Only moderators see your report.", "Reported"],
  take_down: ["Take down", "Nobody will see this post until it is restored.", "Taken down"],
  restore: ["Restore", "Everybody will see this post again.", "Restored"],
  suspend: ["Suspend", "Nobody will see this user, who can no longer post.", "Suspended"],
  unsuspend: ["End the suspension", "The user and all their posts will return.", "No longer suspended"],
  dismiss: ["Dismiss", "The reports are closed, and nothing is hidden.", "Dismissed"],
  dismiss_sender: ["Dismiss all of theirs", "All open reports by this user are closed, and nothing is hidden.", "Dismissed"],
  erase: ["Erase", "This post will be removed permanently. Nobody can restore it.", "Erased"],
};

/**
 * The buttons that are not named like their events.
 * @type {Record<string, object>}
 */
const EVENTS = { dismiss_sender: { type: "dismiss" }, erase: { type: "take_down", erase: true } };
const SANCTIONS = ["take_down", "erase", "suspend"];
const TELLS_THE_USER = [...SANCTIONS, "restore", "unsuspend"];
const DAY = 86_400_000;

/** What the token says. Without a user, the page can act as anybody. */
export const role = { isModerator: false, user: "", isLocal: false, dashboard: "" };

export async function learnRole() {
  const answer = await ask("me");
  role.isModerator = answer.moderator;
  role.user = String(answer.user_id ?? "");
  role.isLocal = Boolean(answer.local_development);
  role.dashboard = answer.dashboard_url ?? "";
}

/**
 * A button that asks for a reason, and then sends the event.
 * @param {keyof WORDS} type @param {Subject} subject
 */
export function withReason(type, subject) {
  const [verb, effect] = WORDS[type];
  const reason = make("textarea", { rows: 3, dir: "auto", maxlength: 500, required: true });
  const statement = make("textarea", { rows: 2, dir: "auto", maxlength: 500, required: SANCTIONS.includes(type) });
  const days = make("input", { type: "number", min: 1, max: 3650 });
  const fields = [
    make("label", {}, "Reason, for moderators", reason),
    TELLS_THE_USER.includes(type) && make("label", {}, "What the user is told", statement),
    type === "suspend" && make("label", {}, "Days, or empty for no end ", days),
  ];
  function onsubmit() {
    const until = days.value ? Math.round(now() + days.valueAsNumber * DAY) : undefined;
    send({ type, ...EVENTS[type], user_id: me(), ...subject, reason: reason.value, statement: statement.value.trim() || undefined, until });
  }
  return withDialog(verb, effect, fields, onsubmit, SANCTIONS.includes(type) ? "danger" : "");
}

// Only the gateway's answer confirms a decision, because it may refuse one.
outbox.addEventListener("kept", (kept) => {
  /** @type {{ type: keyof WORDS, erase?: boolean }} */
  const event = /** @type {CustomEvent} */ (kept).detail.event;
  const words = WORDS[event.erase ? "erase" : event.type];
  if (words) toast(words[2]);
});

/** @type {Record<string, string>} */
const TOLD = {
  take_down: "Moderators took down one of your posts",
  restore: "Moderators restored one of your posts",
  suspend: "Moderators suspended your account",
  unsuspend: "Your suspension has ended",
};

/** @param {{ until?: number, erase?: boolean }} decision */
export function duration({ until, erase }) {
  if (erase) return " permanently";
  return until ? ` until ${new Date(until).toLocaleString("en", { dateStyle: "medium", timeStyle: "short" })}` : "";
}

/**
 * The words of a notification about a decision. Null for any other.
 * @param {{ kind: string, text?: string, explanation?: string, statement?: string | null, until?: number, erase?: boolean }} notice
 */
export function decisionNotice(notice) {
  if (!TOLD[notice.kind]) return null;
  const why = notice.explanation ?? notice.statement ?? "";
  const post = notice.text ? make("blockquote", { class: "excerpt", dir: "auto" }, notice.text) : null;
  return [make("b", {}, TOLD[notice.kind], duration(notice)), post, make("p", { class: "words", dir: "auto" }, why)];
}
