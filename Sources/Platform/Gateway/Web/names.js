// How users are shown. Every answer brings the profiles of the users whom it names.

import { icon, make } from "./dom.js";

/** @typedef {string | number} User */
/** @typedef {{ user_id: User, name?: string | null, handle?: string | null, picture?: string | null, bio?: string | null, locked?: boolean }} Profile */

/** @type {Map<string, Profile>} */
const profiles = new Map();

/** @param {Profile[]} [list] */
export function remember(list = []) {
  for (const profile of list) profiles.set(String(profile.user_id), profile);
}

/** @param {User} id */
export const pathOf = (id) => encodeURIComponent(id);

/** @param {User} id */
export function nameOf(id) {
  const profile = profiles.get(String(id));
  return profile?.name || profile?.handle || (/^\d+$/.test(String(id)) ? `user ${id}` : String(id));
}

/**
 * Only the answers for moderators bring it.
 * @param {User} id
 */
export const bioOf = (id) => profiles.get(String(id))?.bio;

/**
 * Changes whenever the user must be drawn again.
 * @param {User} id
 */
export const lookOf = (id) => JSON.stringify(profiles.get(String(id)) ?? null, ["name", "handle", "picture", "locked"]);

/**
 * A lock for a private account, and nothing for others.
 * @param {User} id
 */
export function lockOf(id) {
  const label = "Private account";
  return profiles.get(String(id))?.locked && make("span", { class: "lock", role: "img", "aria-label": label, title: label }, icon("lock"));
}

/**
 * A user's name as a link. It cannot change the direction of the text around it.
 * @param {User} id
 */
export const person = (id) => make("a", { class: "person", href: `#/user/${pathOf(id)}` }, make("bdi", {}, nameOf(id)), lockOf(id));

/** @param {User} id */
export function handle(id) {
  const text = profiles.get(String(id))?.handle;
  return text ? make("bdi", { class: "handle", dir: "ltr" }, `@${text}`) : null;
}

/**
 * A picture, or null if the address is not that of a picture.
 * @param {unknown} address
 * @param {string} [words]
 */
export function picture(address, words = "") {
  if (typeof address !== "string" || !/^(https?:\/\/|data:image\/)/i.test(address)) return null;
  return make("img", { src: address, alt: words, loading: "lazy", onerror: hide });
}

/** @param {Event} event */
function hide({ target }) {
  if (target instanceof Element) target.remove();
}

/**
 * A user's picture over the initials, which show if there is none.
 * @param {User} id
 */
export function face(id) {
  const profile = profiles.get(String(id));
  const words = (profile?.name || profile?.handle || String(id)).split(/\s+/, 2);
  const initials = /^\d+$/.test(words[0]) ? words[0].slice(-3) : words.map((word) => [...word][0] ?? "").join("");
  const given = { class: "face", href: `#/user/${pathOf(id)}`, "aria-hidden": "true", tabindex: -1 };
  const link = make("a", given, initials.toUpperCase(), picture(profile?.picture));
  link.style.setProperty("--hue", [...String(id)].reduce((hue, sign) => (hue * 31 + sign.charCodeAt(0) * 137) % 360, 0));
  return link;
}
