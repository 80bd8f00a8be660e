// The form for a new post, and the texts that wait to be sent or were rejected.

import { icon, make, say, show } from "./dom.js";
import { me } from "./me.js";
import { face, pathOf } from "./names.js";
import { forget, outbox, send, waiting } from "./outbox.js";
import { editor } from "./posts.js";
import { role } from "./reasons.js";
import { button } from "./widgets.js";

/**
 * @typedef {object} Unsent
 * @property {string} id
 * @property {string} type
 * @property {string} user_id
 * @property {string} text
 * @property {string} [post_id]
 * @property {string} [repliers]
 * @property {{ url: string, alt: string }[]} [attachments]
 * @property {string} [refused] the gateway's reason
 */

/** @param {string} id */
const byID = (id) => /** @type {HTMLElement} */ (document.getElementById(id));
const form = /** @type {HTMLFormElement} */ (byID("composer"));
const { text, repliers, picture, alt } = form;
const room = byID("room");
const draftKey = () => `draft:${me()}`;

/** @returns {Unsent[]} */
const unsent = () => waiting().filter((event) => String(event.user_id) === me());

/**
 * Shows the author and the audience of the next post.
 * @param {{ locked?: boolean } | undefined} profile the user's own, if it is known
 */
export function showAudience(profile) {
  const isPrivate = profile?.locked && !unsent().some((event) => event.type === "unlock");
  const audience = isPrivate ? [icon("lock"), " Followers only"] : [icon("globe"), " Public"];
  byID("audience").replaceChildren(...(profile ? audience : []));
  repliers.options[0].text = isPrivate ? "All readers can reply" : "Anyone can reply";
  byID("author").replaceChildren(face(me()));
}

/** @param {boolean} isOpen */
function showPictureFields(isOpen) {
  byID("attachment").hidden = picture.disabled = !isOpen;
  byID("attach").setAttribute("aria-expanded", String(isOpen));
}

byID("attach").onclick = () => {
  showPictureFields(picture.disabled);
  picture.focus();
};

form.onsubmit = (/** @type {Event} */ event) => {
  event.preventDefault();
  const words = text.value.trim();
  if (!words) return;
  const attachments = picture.value && !picture.disabled ? [{ type: "image", url: picture.value, alt: alt.value }] : undefined;
  send({ type: "post", user_id: me(), text: words, attachments, repliers: repliers.value || undefined });
  localStorage.removeItem(draftKey());
  loadDraft();
};

/** Resets the form to the current user's draft. */
export function loadDraft() {
  form.reset();
  showPictureFields(false);
  room.textContent = "";
  text.value = localStorage.getItem(draftKey()) ?? "";
}

loadDraft();

text.oninput = () => {
  localStorage.setItem(draftKey(), text.value);
  const left = text.maxLength - text.value.length;
  room.textContent = left < 200 ? `${left} left` : "";
};
text.onkeydown = (/** @type {KeyboardEvent} */ event) => {
  if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) form.requestSubmit();
};

/**
 * Confirms a post. In local development it links to the record in the dashboard.
 * @param {string} [position] such as `user-actions-1@5`
 */
export function confirmPost(position = "") {
  const [, topic, partition, offset] = /^(.+)-(\d+)@(\d+)$/.exec(position) ?? [];
  const href = `${role.dashboard}#topic/${topic}?partition=${partition}&offset=${offset}`;
  room.replaceChildren("Posted. ", role.dashboard && topic ? make("a", { href, target: "_blank" }, "View the record") : "");
  say("Posted");
}

/** @param {Unsent} event a rejected post */
function returnToComposer(event) {
  // A draft stays, and the text is stored before the outbox forgets it.
  text.value = [event.text, text.value].filter(Boolean).join("\n");
  localStorage.setItem(draftKey(), text.value);
  repliers.value = event.repliers ?? repliers.value;
  if (event.attachments) {
    picture.value = event.attachments[0].url;
    alt.value = event.attachments[0].alt;
    showPictureFields(true);
  }
  forget(event.id);
  location.hash = "#/";
  text.focus();
}

/**
 * A reply or an edit keeps its type and its post. As a new post it would have another audience.
 * @param {Unsent} event @param {HTMLElement} box
 */
function editInThread({ id, refused, ...event }, box) {
  const content = [...box.children];
  /** @param {string} words */
  function sendAgain(words) {
    send({ ...event, text: words });
    forget(id);
  }
  box.replaceChildren(editor(event, event.type === "edit" ? "Save" : "Send reply", sendAgain, () => box.replaceChildren(...content)));
  location.hash = `#/post/${pathOf(event.post_id ?? "")}`;
  box.querySelector("textarea")?.focus();
}

/** @param {Unsent} event */
function unsentText(event) {
  const kind = event.type === "comment" ? "reply" : event.type;
  const state = make("small", {}, event.refused ? `Rejected ${kind}: ${event.refused}` : "Waiting to be sent");
  const edit = button("Edit", () => (event.type === "post" ? returnToComposer(event) : editInThread(event, box)));
  const buttons = make("div", { class: "buttons" }, button("Discard", () => forget(event.id), "danger"), edit);
  /** @type {HTMLElement} */
  const box = make("div", { class: "waiting" }, make("p", { dir: "auto" }, event.text), state, event.refused && buttons);
  return box;
}

export function showUnsent() {
  const texts = unsent().filter((event) => event.text);
  byID("waiting").hidden = texts.length === 0;
  show(byID("waiting"), texts, (/** @type {Unsent} */ event) => event.id + event.refused, unsentText);
}

outbox.addEventListener("change", showUnsent);
