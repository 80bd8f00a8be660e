// Event ids are version 7 UUIDs. Their first 48 bits are the time in milliseconds.

let ahead = 0;

/** The gateway checks ids with its own clock. This corrects a wrong clock of the browser. */
export function adjustClock(gatewayTime) {
  ahead = gatewayTime - Date.now();
}

export const now = () => Date.now() + ahead;

export function eventID() {
  const bytes = crypto.getRandomValues(new Uint8Array(16));
  new DataView(bytes.buffer).setUint32(0, now() / 0x10000);
  new DataView(bytes.buffer).setUint16(4, now() % 0x10000);
  bytes[6] = 0x70 | (bytes[6] & 0x0f);
  bytes[8] = 0x80 | (bytes[8] & 0x3f);
  const hex = [...bytes].map((byte) => byte.toString(16).padStart(2, "0")).join("");
  return hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

export const timeOf = (id) => parseInt(id.slice(0, 8) + id.slice(9, 13), 16);

/** A post's id consists of its author and the id of the event that created it. */
export const authorOf = (post) => post.slice(0, -37);
