/** The response to a process's poll. Its entries are encoded one by one, so that processes can share them. */

import { reasons } from '../../../../base/errors.js';
import { KiB } from '../../../../base/limits/units.js';
import type { Failure } from '../../../../server/call/status.js';
import { httpStatusOf } from '../../../../server/http/http-status.js';

/** A response ends with the entry that exceeds this size. The next poll gets the rest. */
const targetBytes = 1_024 * KiB;
const comma = Buffer.from(',');

export class Updates {
  /** The age of the lists, or 0 if they are current. */
  staleMs = 0;
  private readonly entries: Record<'documents' | 'services', Buffer[]> = { documents: [], services: [] };
  private bytes = 0;

  get isEmpty(): boolean {
    return this.bytes === 0;
  }

  get isFull(): boolean {
    return this.bytes >= targetBytes;
  }

  add(kind: 'documents' | 'services', entry: Buffer): void {
    this.entries[kind].push(entry);
    this.bytes += entry.length;
  }

  encode(): Buffer {
    const joined = (entries: readonly Buffer[]) => entries.flatMap((entry, at) => (at === 0 ? entry : [comma, entry]));
    return Buffer.concat([
      // The flag is part of the documented response, so a program may wait for it before it reports outcomes.
      Buffer.from('{"acceptsOutcomes":true,"documents":['),
      ...joined(this.entries.documents),
      Buffer.from('],"services":['),
      ...joined(this.entries.services),
      Buffer.from(this.staleMs > 0 ? `],"staleMs":${this.staleMs}}` : ']}'),
    ]);
  }
}

/** A failure has a tag too, so that a process gets it once, and then waits until it ends. */
export function failureTag({ reason }: Failure): string {
  return `!${reason}`;
}

export function isFailureTag(tag: string | undefined): boolean {
  return tag?.startsWith('!') === true;
}

export function failureEntry(name: string, failure: Failure, tag = failureTag(failure)): Buffer {
  const { reason, message, metadata } = failure;
  const error = { status: httpStatusOf(reasons[reason]), reason, message, metadata };
  return Buffer.from(JSON.stringify({ name, tag, error }));
}
