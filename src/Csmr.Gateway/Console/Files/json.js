// JSON as people read it: numbers keep all their digits, members keep their order, and no character is invisible or turns the text around.

const [textMax, briefMax] = [64 * 1024, 300];
const hidden = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u00ad\u061c\u180e\u200b-\u200f\u2028-\u202e\u2060-\u206f\ufeff\ufff9-\ufffb]/g;
const token = /\s*(?:([[\]{},:])|("|true|false|null)|([-+.\deE]+))/y;

// An object of JavaScript puts members with numbers as names first. So the members are also kept as a list.
const members = Symbol('members');

const code = text => text.split('').map(unit => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`).join('');

/** Makes characters visible that could hide or reorder text. @param {string} text */
export const visible = text => text.replace(hidden, code);

/** Shows a key or another name so that it looks like no other one: also its line breaks, unusual spaces, and spaces at its ends. @param {string} text */
export function showName(text) {
  const shown = text.replace(/[\\\n\t]/g, character => JSON.stringify(character).slice(1, -1))
    .replace(/^ +| +$| {2,}|[^\S ]|[\p{Cc}\p{Cf}\p{Cs}]|(?<!\p{Emoji})\p{Default_Ignorable_Code_Point}/gu, code);
  return text === text.normalize() ? shown : shown.replace(/\p{M}/gu, code);
}

/** A number with the digits that were stored. A double would change them, and an edited value would lose them. */
class Digits {
  constructor(text) {
    this.text = text;
  }

  toString() {
    return this.text;
  }
}

/** Finds the end of a string in valid JSON. A regular expression would fail for very long ones. @param {string} text @param {number} start behind its first quote */
function findEnd(text, start) {
  let at = start;
  while (text[at] !== '"') {
    at += text[at] === '\\' ? 2 : 1;
  }

  return at + 1;
}

/** Reads JSON. @param {string} text @throws {SyntaxError} */
export function parse(text) {
  JSON.parse(text);
  token.lastIndex = 0;
  const readValue = ([, sign, literal, number]) => {
    if (literal === '"') {
      const start = token.lastIndex;
      token.lastIndex = findEnd(text, start);
      return JSON.parse(text.slice(start - 1, token.lastIndex));
    }

    if (!sign) {
      return literal ? JSON.parse(literal) : String(Number(number)) === number ? Number(number) : new Digits(number);
    }

    const values = [];
    for (let next = token.exec(text); next[1] !== ']' && next[1] !== '}'; next = token.exec(text)) {
      if (next[1] !== ',' && next[1] !== ':') {
        values.push(readValue(next));
      }
    }

    if (sign === '[') {
      return values;
    }

    const pairs = Array.from({ length: values.length / 2 }, (_, i) => [values[2 * i], values[2 * i + 1]]);
    return Object.defineProperty(Object.fromEntries(pairs), members, { value: pairs });
  };
  return readValue(token.exec(text));
}

const isSimple = value => value === null || typeof value !== 'object' || value instanceof Digits;
const writeSimple = value => typeof value === 'string' ? visible(JSON.stringify(value)) : String(value);
const listMembers = value => value[members] ?? Object.entries(value).filter(([, item]) => item !== undefined);

/** The names and values of an object in their stored order; none for another value. @param {unknown} value */
export const membersOf = value => isSimple(value) || Array.isArray(value) ? [] : listMembers(value);

/** @param {unknown} value */
export const isNumber = value => typeof value === 'number' || value instanceof Digits;

/** Writes a value as JSON, over several lines where it is long. @param {unknown} value @param {string} [indent] @returns {string} */
export function write(value, indent = '', width = 72) {
  if (isSimple(value)) {
    return writeSimple(value);
  }

  const isList = Array.isArray(value);
  const parts = isList ? value.map(item => write(item, `${indent}  `, width))
    : listMembers(value).map(([name, item]) => `${writeSimple(name)}: ${write(item, `${indent}  `, width)}`);
  const [open, close] = isList ? '[]' : '{}';
  const line = `${open}${parts.join(', ')}${close}`;
  return line.length + indent.length <= width && !line.includes('\n') ? line
    : `${open}\n${parts.map(part => `${indent}  ${part}`).join(',\n')}\n${indent}${close}`;
}

/** The beginning of a value, on one line. It does not look at the rest. @param {unknown} value @param {number} [room] @returns {string} */
export function brief(value, room = briefMax) {
  if (isSimple(value)) {
    return writeSimple(typeof value === 'string' && value.length > room ? `${value.slice(0, Math.max(0, room))}…` : value);
  }

  const isList = Array.isArray(value);
  let text = '';
  for (const item of isList ? value : listMembers(value)) {
    text += text && ', ';
    if (text.length > room) {
      text += '…';
      break;
    }

    text += isList ? brief(item, room - text.length) : `${brief(item[0], room)}: ${brief(item[1], room - text.length)}`;
  }

  return isList ? `[${text}]` : `{${text}}`;
}

/** The bytes of a value's JSON text, without white space. @param {unknown} value @returns {number} */
export function sizeOf(value) {
  if (isSimple(value)) {
    return new TextEncoder().encode(typeof value === 'string' ? JSON.stringify(value) : String(value)).length;
  }

  const parts = Array.isArray(value) ? value : listMembers(value).flat();
  return parts.reduce((sum, part) => sum + sizeOf(part), 1 + Math.max(1, parts.length));
}

/** Whether a value is shown in full. @param {unknown} value */
export const fits = value => write(value).length <= textMax;

/** A value as text, cut if it is very long. @param {unknown} value @param {number} [width] of a list or object on one line */
export function show(value, width) {
  const text = write(value, '', width);
  return text.length <= textMax ? text : `${text.slice(0, textMax)}\n… ${text.length - textMax} more characters`;
}
