/** Parses the output of a member process. */
import { StringDecoder } from 'node:string_decoder';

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

/** Extracts the message from an error line in any of a member's log formats. Returns undefined for other lines. */
export function errorMessageOf(line: string): string | undefined {
  if (line.startsWith('error: ')) return line.slice('error: '.length);
  if (!line.startsWith('{')) return /\bERROR: (.+)$/.exec(line)?.[1];
  if (!line.includes('"level":"error"')) return undefined;
  try {
    const parsed: unknown = JSON.parse(line);
    if (typeof parsed === 'object' && parsed !== null && 'msg' in parsed) return String(parsed.msg);
  } catch {
    // The line is truncated, or is not a log line.
  }
  return undefined;
}
