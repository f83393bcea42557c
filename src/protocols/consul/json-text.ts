const indent = '    ';

/** Pretty-prints JSON without parsing it, so that numbers too large for JavaScript keep their digits. */
export function indented(json: string): string {
  let depth = 0;
  let text = '';
  for (let at = 0; at < json.length; at++) {
    const char = json[at] ?? '';
    if (char === '"') {
      const end = endOfString(json, at);
      text += json.slice(at, end + 1);
      at = end;
    } else if (char === '{' || char === '[') {
      const closing = json[at + 1];
      if (closing === '}' || closing === ']') {
        text += char + closing;
        at++;
      } else text += `${char}\n${indent.repeat(++depth)}`;
    } else if (char === '}' || char === ']') text += `\n${indent.repeat(--depth)}${char}`;
    else if (char === ',') text += `,\n${indent.repeat(depth)}`;
    else if (char === ':') text += ': ';
    else text += char;
  }
  return text;
}

function endOfString(json: string, start: number): number {
  let at = start + 1;
  while (at < json.length && json[at] !== '"') at += json[at] === '\\' ? 2 : 1;
  return at;
}
