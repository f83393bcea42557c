import { ownSequences } from './printable.js';

const codes = { bold: 1, red: 31, green: 32, yellow: 33, cyan: 36 } as const;

export type Colour = keyof typeof codes;

export function paint(text: string, colour: Colour | undefined, colours: boolean): string {
  return colours && colour ? styled(text, [codes[colour]]) : text;
}

/** @param parameters SGR escape sequence parameters */
export function styled(text: string, parameters: readonly number[]): string {
  return ownSequences(`\u001b[${parameters.join(';')}m`) + text + ownSequences('\u001b[0m');
}

/** Colors the rows of a table that is already laid out. */
export function paintRows(table: string, ofRows: readonly (Colour | undefined)[], colours: boolean): string[] {
  return table.split('\n').map((line, i) => paint(line, i === 0 ? 'bold' : ofRows[i - 1], colours));
}
