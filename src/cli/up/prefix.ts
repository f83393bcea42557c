/** Prefixes each line of a member's output with the member's name. */

import { StringDecoder } from 'node:string_decoder';
import { styled } from '../colors.js';

const colors = [36, 33, 32, 35, 34, 96, 93];

/** Returns a member's prefix, such as `n1 | `, colored in a terminal. */
export function prefixOf(names: readonly string[], position: number, colored: boolean): string {
  const width = names.reduce((widest, name) => Math.max(widest, name.length), 0);
  const text = `${(names[position] ?? '').padEnd(width)} | `;
  return colored ? styled(text, [colors[position % colors.length] ?? 0]) : text;
}

/** Splits a byte stream into lines. A line longer than `maxLength` is split. */
export class Lines {
  private readonly decoder = new StringDecoder('utf8');
  private rest = '';

  constructor(
    private readonly onLine: (line: string) => void,
    private readonly maxLength = 1 << 20,
  ) {}

  push(bytes: Buffer): void {
    const parts = (this.rest + this.decoder.write(bytes)).split('\n');
    this.rest = parts.pop() ?? '';
    for (const part of parts) this.emit(part);
    if (this.rest.length > this.maxLength) this.end();
  }

  /** Emits any remaining partial line when the stream ends. */
  end(): void {
    const rest = this.rest;
    this.rest = '';
    if (rest !== '') this.emit(rest);
  }

  private emit(line: string): void {
    this.onLine(line.endsWith('\r') ? line.slice(0, -1) : line);
  }
}
