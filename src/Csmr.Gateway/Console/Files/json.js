// JSON as people read it: numbers keep all their digits, and no character is invisible or turns the text around.

const textMax = 64 * 1024;
const hidden = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u00ad\u061c\u180e\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff\ufff9-\ufffb]/g;

/** Makes characters visible that could hide or reorder text. @param {string} text */
export const visible = text => text.replace(hidden, character => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`);

/** A number with the digits that were stored. A double would change them, and an edited value would lose them. */
class Digits {
  constructor(text) {
    this.text = text;
  }

  toString() {
    return this.text;
  }
}

/** Reads JSON. Numbers keep their digits, if the browser tells their text. @param {string} text */
export const parse = text => JSON.parse(text, (_, value, context) =>
  typeof value === 'number' && context?.source && context.source !== String(value) ? new Digits(context.source) : value);

/** Writes a value over several lines where it is long. @param {unknown} value @param {string} [indent] @returns {string} */
function write(value, indent = '') {
  if (typeof value === 'string') {
    return visible(JSON.stringify(value));
  }

  if (value === null || typeof value !== 'object' || value instanceof Digits) {
    return String(value);
  }

  const isList = Array.isArray(value);
  const parts = isList ? value.map(item => write(item, `${indent}  `)) : Object.entries(value).map(([name, item]) => `${visible(JSON.stringify(name))}: ${write(item, `${indent}  `)}`);
  const [open, close] = isList ? '[]' : '{}';
  const line = `${open}${parts.join(', ')}${close}`;
  return line.length + indent.length <= 72 && !line.includes('\n') ? line : `${open}\n${parts.map(part => `${indent}  ${part}`).join(',\n')}\n${indent}${close}`;
}

/** Whether a value is shown in full. @param {unknown} value */
export const fits = value => write(value).length <= textMax;

/** A value as text, cut if it is very long. @param {unknown} value */
export function show(value) {
  const text = write(value);
  return text.length <= textMax ? text : `${text.slice(0, textMax)}\n… ${text.length - textMax} more characters`;
}
