/** Reads a member's audit log in pages, newest entries first. */
import { open } from 'node:fs/promises';
import { QuorateError } from '../../base/errors.js';
import { limits } from '../../base/limits.js';
import type { AuditEntry, ListAuditRequest } from '../../wire/proto/gen/quorate.js';
import { chunkBytes, NEWLINE } from './chain.js';
import { type AuditDirectory, begunAtMs, ifMissing } from './directory.js';
import { entryOf, filterOf } from './filter.js';
import { isAllBefore, prefilterOf } from './prefilter.js';

export interface Page {
  readonly entries: AuditEntry[];
  /** For each entry, the token of a page that starts with that entry. */
  readonly tokens: string[];
  readonly nextPageToken: string;
}

/** @throws QuorateError INVALID_FIELD, INVALID_PAGE_TOKEN */
export async function listPage(
  directory: AuditDirectory,
  request: ListAuditRequest,
  scanBytes: number = limits.auditScanBytes,
): Promise<Page> {
  const matches = filterOf(request);
  const mayMatch = prefilterOf(request);
  const from = cursorOf(request.pageToken);
  const maxEntries = Math.min(request.limit || limits.auditPageEntries, limits.auditPageEntries);
  const entries: AuditEntry[] = [];
  const tokens: string[] = [];
  let [read, taken] = [0, 0];
  for (const file of (await directory.names()).reverse()) {
    if (from && file > from.file) continue;
    for await (const { text, start } of backwards(directory.pathOf(file), file === from?.file ? from.end : undefined)) {
      let end = start + text.length;
      // A chunk without a match is skipped like one long line.
      for (const line of mayMatch(text) ? text.split('\n').reverse() : [text]) {
        if (entries.length === maxEntries || taken >= limits.auditPageBytes || read >= scanBytes)
          return { entries, tokens, nextPageToken: `${file}:${end}` };
        end -= line.length + 1;
        read += line.length + 1;
        const entry = mayMatch(line) ? entryOf(line) : undefined;
        if (!entry || !matches(entry)) continue;
        entries.push(entry);
        tokens.push(`${file}:${end + line.length + 1}`);
        taken += line.length;
      }
      if (isAllBefore(text, request.sinceMs)) return { entries, tokens, nextPageToken: '' };
    }
  }
  return { entries, tokens, nextPageToken: '' };
}

function cursorOf(token: string): { readonly file: string; readonly end: number } | undefined {
  if (token === '') return undefined;
  const [, file = '', end] = /^(.{1,40}):(\d{1,15})$/.exec(token) ?? [];
  if (!(begunAtMs(file) > 0))
    throw new QuorateError('INVALID_PAGE_TOKEN', 'page_token is not a next_page_token returned by this list request');
  return { file, end: Number(end) };
}

/** Yields chunks of complete lines from the end of a file. Yields nothing if rotation has just deleted the file. */
async function* backwards(
  file: string,
  before = Number.POSITIVE_INFINITY,
): AsyncGenerator<{ text: string; start: number }> {
  const handle = await open(file).catch(ifMissing);
  if (!handle) return;
  try {
    const buffer = Buffer.allocUnsafe(chunkBytes);
    for (let end = Math.min(before, (await handle.stat()).size); end > 0; ) {
      const start = Math.max(0, end - chunkBytes);
      const { bytesRead } = await handle.read(buffer, 0, end - start, start);
      const skipped = start === 0 ? 0 : Math.max(0, buffer.subarray(0, bytesRead).indexOf(NEWLINE));
      end = start + skipped;
      yield { text: buffer.toString('latin1', skipped, bytesRead), start: end };
    }
  } finally {
    await handle.close();
  }
}
