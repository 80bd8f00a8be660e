// Reports and moderators' decisions. Each needs a reason, which a dialog asks for.

import { ask } from "./api.js";
import { make, say } from "./dom.js";
import { me } from "./me.js";
import { send } from "./outbox.js";

/** @typedef {{ post_id: string } | { target_id: string }} Subject */

/** The words on each button, what the dialog explains, and what is announced afterwards. */
const WORDS = {
  report: ["Report", "Only moderators see your report.", "Reported"],
  take_down: ["Take down", "Nobody will see this post until it is restored.", "Taken down"],
  restore: ["Restore", "Everybody will see this post again.", "Restored"],
  suspend: ["Suspend", "Nobody will see this user, who can no longer post.", "Suspended"],
  unsuspend: ["End the suspension", "The user and all their posts will return.", "No longer suspended"],
  dismiss: ["Dismiss", "The reports are closed, and nothing is hidden.", "Dismissed"],
};

export const role = { isModerator: false };

export async function learnRole() {
  role.isModerator = (await ask("me")).moderator;
}

/**
 * A button that asks for a reason, and then sends the event.
 * @param {keyof WORDS} type @param {Subject} subject
 */
export function withReason(type, subject) {
  const [verb, effect, done] = WORDS[type];
  function open() {
    const field = make("textarea", { rows: 3, dir: "auto", maxlength: 500, required: true });
    const cancel = make("button", { type: "button", onclick: () => dialog.close() }, "Cancel");
    const buttons = make("div", { class: "buttons" }, cancel, make("button", { class: "primary" }, verb));
    const form = make("form", { method: "dialog" }, make("h2", {}, verb), make("p", {}, effect), make("label", {}, "Reason", field), buttons);
    const dialog = make("dialog", { class: "card", "aria-label": verb, onclose: () => dialog.remove() }, form);
    form.onsubmit = () => {
      send({ type, user_id: me(), ...subject, reason: field.value });
      button.textContent = done;
      button.disabled = true;
      say(done);
    };
    document.body.append(dialog);
    dialog.showModal();
  }
  const button = make("button", { type: "button", onclick: open }, verb);
  return button;
}
