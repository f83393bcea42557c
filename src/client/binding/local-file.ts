/**
 * Caches a binding's last valid stable documents in a local file, so that a process can start while the cluster is
 * unreachable. Only the owner can read the file, because configuration may contain secrets.
 */

import { isUtf8 } from 'node:buffer';
import { readFile, stat } from 'node:fs/promises';
import path from 'node:path';
import { type Provenance, provenanceOf } from '../../base/documents/provenance.js';
import { makeDirectory } from '../../base/system/make-directory.js';
import { replaceFile } from '../../base/system/replace-file.js';
import { decodeTextFile } from '../../base/system/text-file.js';
import { resolveUserPath } from '../../base/system/user-path.js';
import { errorMessage } from '../../base/thrown.js';
import type { CacheLabel } from '../cache-label.js';
import { ConfigDocument } from '../config/document.js';
import { type BindingScope, type Documents, scopeName } from './document-tree.js';

const format = 'quorate-binding-1';

/** A document in the cache file. Only `key` and `value` are required, so that the file can be written by hand. */
interface FileDocument extends Provenance {
  readonly key: string;
  readonly value: string;
  /** `base64` if the value is not valid UTF-8. */
  readonly encoding?: string;
  readonly contentType?: string;
  readonly version?: number;
  readonly sha256?: string;
  readonly secret?: true;
  readonly author?: string;
  readonly comment?: string;
  readonly publishedAtMs?: number;
  readonly revision?: number;
  readonly release?: number;
}

export interface Stored {
  readonly documents: Documents;
  /** The IDs of the canary releases that had selected this consumer, so that it stays a canary after a restart. */
  readonly holds: readonly number[];
  /** The stable versions, if `documents` contains changes of a release. Null if they are unknown. */
  readonly stable?: Documents | null | undefined;
  /** A file without a label gets one with only its modification time. */
  readonly label?: CacheLabel | undefined;
}

/** Returns the documents that are safe to use without the cluster, if there are any. */
export function lastGoodOf({ documents, stable = documents }: Stored): Documents | undefined {
  return stable ?? undefined;
}

export class LocalFile {
  /** The contents to write, by path and in order. */
  private readonly pending = new Map<string, Stored>();
  private writing: Promise<void> | undefined;
  private readonly file: string;

  /**
   * @param file The file's path. Missing directories are created.
   * @param onFailure Called with a message if the file cannot be read or written.
   * @throws Error if the path is invalid, for example if it contains variables
   */
  constructor(
    file: string,
    private readonly bindingScope: BindingScope,
    private readonly onFailure: (message: string) => void,
  ) {
    this.file = resolveUserPath(file, process.cwd()).path;
  }

  /** Reads the cached documents. Returns undefined if the file is missing or unusable. */
  async load(): Promise<Stored | undefined> {
    try {
      const { scope, ...stored } = await readLocalFile(this.file);
      const { bindingScope } = this;
      const expected = scopeName(bindingScope);
      if (scope !== expected) {
        this.onFailure(
          `ignoring the cache file ${this.file} of another document: it belongs to ${scope}, not to ${expected}`,
        );
        return undefined;
      }
      const isStray = ({ key }: ConfigDocument) =>
        'key' in bindingScope ? key !== bindingScope.key : !key.startsWith(bindingScope.prefix);
      const stray = [...stored.documents.values(), ...(stored.stable?.values() ?? [])].find(isStray);
      if (stray) throw new Error(`${stray.name} does not belong to ${expected}`);
      return stored;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT')
        this.onFailure(`the local file ${this.file} cannot be used: ${errorMessage(error)}`);
      return undefined;
    }
  }

  /** Replaces the file atomically in the background. If several saves are pending, only the latest is written. */
  save(stored: Stored): void {
    this.pending.delete(this.file);
    this.pending.set(this.file, stored);
    this.writing ??= this.writeAll();
  }

  /** Writes documents that the cluster has lost to a file of their own, before any further save. Returns its path. */
  keepLost(documents: Documents, revision: number): string {
    const copy = `${this.file}.lost-${revision}`;
    this.pending.set(copy, { documents, holds: [] });
    this.writing ??= this.writeAll();
    return copy;
  }

  /** Resolves when all pending writes have finished. Never rejects. */
  async settled(): Promise<void> {
    await this.writing;
  }

  private async writeAll(): Promise<void> {
    for (const [file, stored] of this.pending) {
      const text = this.text(stored);
      this.pending.delete(file);
      try {
        await makeDirectory(path.dirname(file));
        await replaceFile(file, text);
      } catch (error) {
        this.onFailure(`the local file ${file} cannot be written: ${errorMessage(error)}`);
      }
    }
    this.writing = undefined;
  }

  private text({ documents, holds, stable, label }: Stored): string {
    const file = {
      format,
      of: scopeName(this.bindingScope),
      ...label,
      holds: holds.length > 0 ? holds : undefined,
      documents: [...documents.values()].map(fileDocument),
      stable: stable === documents ? undefined : stable && [...stable.values()].map(fileDocument),
    };
    return `${JSON.stringify(file, undefined, 2)}\n`;
  }
}

/** Drops the parser's message, which quotes the text. That may be a secret. */
function parseFile(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    throw new Error('it is not valid JSON');
  }
}

/**
 * Reads a file of any scope, and returns the scope's name with the documents.
 * @throws if the file is missing or unusable
 */
export async function readLocalFile(name: string): Promise<Stored & { readonly scope: string }> {
  const { text, problem } = decodeTextFile(await readFile(name));
  if (problem !== undefined) throw new Error(`it ${problem}`);
  const file = parseFile(text);
  if (!isRecord(file) || file.format !== format || !Array.isArray(file.documents))
    throw new Error(`it is not in the ${format} format`);
  const scope = String(file.of);
  const [namespace = ''] = scope.split('/');
  const documentsOf = (list: readonly unknown[]): Documents =>
    new Map(list.map((each) => configDocument(namespace, each)).map((document) => [document.key, document]));
  const stable = Array.isArray(file.stable) ? documentsOf(file.stable) : file.stable === undefined ? undefined : null;
  const holds = Array.isArray(file.holds) ? file.holds.filter((id) => Number.isSafeInteger(id) && id > 0) : [];
  return { scope, documents: documentsOf(file.documents), holds, stable, label: await labelOf(file, name) };
}

async function labelOf(
  { cluster, timeline, endpoints, asOfMs }: Record<string, unknown>,
  name: string,
): Promise<CacheLabel> {
  const isText = (value: unknown) => typeof value === 'string';
  if (cluster !== undefined && !isText(cluster)) throw new Error('its "cluster" is not a string');
  if (endpoints !== undefined && !(Array.isArray(endpoints) && endpoints.every(isText)))
    throw new Error('its "endpoints" are not a list of strings');
  return {
    cluster,
    timeline: typeof timeline === 'number' ? timeline : undefined,
    endpoints,
    asOfMs: typeof asOfMs === 'number' ? asOfMs : Math.floor((await stat(name)).mtimeMs),
  };
}

function fileDocument(document: ConfigDocument): FileDocument {
  const bytes = Buffer.from(document.value);
  const readable = isUtf8(bytes);
  return {
    key: document.key,
    value: bytes.toString(readable ? 'utf8' : 'base64'),
    ...(readable ? {} : { encoding: 'base64' }),
    contentType: document.contentType,
    version: document.version,
    sha256: document.sha256,
    secret: document.secret,
    author: document.author,
    ...provenanceOf(document),
    comment: document.comment,
    publishedAtMs: document.publishedAtMs,
    revision: document.revision,
    release: document.release || undefined,
  };
}

function configDocument(namespace: string, each: unknown): ConfigDocument {
  if (!isRecord(each) || typeof each.key !== 'string' || typeof each.value !== 'string')
    throw new Error('one of its documents has no key or no value');
  const text = (name: string) => (typeof each[name] === 'string' ? each[name] : '');
  const number = (name: string) => (typeof each[name] === 'number' ? each[name] : 0);
  return new ConfigDocument({
    namespace,
    key: each.key,
    value: Buffer.from(each.value, each.encoding === 'base64' ? 'base64' : 'utf8'),
    contentType: text('contentType'),
    version: number('version'),
    sha256: text('sha256'),
    secret: each.secret === true,
    author: text('author'),
    user: text('user'),
    commit: text('commit'),
    rollbackTo: number('rollbackTo'),
    comment: text('comment'),
    publishedAtMs: number('publishedAtMs'),
    revision: number('revision'),
    release: number('release'),
    deleted: false,
  });
}

function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null;
}
