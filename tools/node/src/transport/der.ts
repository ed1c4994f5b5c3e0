export interface Element { tag: number; whole: Buffer; content: Buffer }

/** The DER elements at one level. */
export function elements(der: Buffer): Element[] {
  const found = [];
  for (let at = 0; at < der.length;) {
    const first = der.readUInt8(at + 1);
    const extra = first < 0x80 ? 0 : first - 0x80;
    const start = at + 2 + extra;
    const end = start + (first < 0x80 ? first : der.readUIntBE(at + 2, extra));
    if (end > der.length) throw new Error("it is truncated");
    found.push({ tag: der[at], whole: der.subarray(at, end), content: der.subarray(start, end) });
    at = end;
  }
  return found;
}
