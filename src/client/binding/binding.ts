/** Binds configuration documents to a typed, validated value that updates automatically. */

import { setLongTimeout } from '../../base/async/timers.js';
import { QuorateError } from '../../base/errors.js';
import type { Log } from '../../base/log.js';
import { errorMessage } from '../../base/thrown.js';
import { ageOf, type CacheLabel, mismatchOf, warnAboutCache } from '../cache-label.js';
import { integer, invalidArgument, milliseconds, text } from '../checks.js';
import type { ConfigSource } from '../config/config-watch.js';
import type { ConfigDocument } from '../config/document.js';
import type { Connection } from '../connection/connection.js';
import type { Cancellable } from '../connection/transport.js';
import { cancelled } from '../errors.js';
import type { ConfigEvent } from '../watch/events.js';
import type { WatchSource } from '../watch/resumable-watch.js';
import { staleMsOf } from '../watch/stalls.js';
import { type Difference, differences, freeze } from './difference.js';
import {
  type BindingScope,
  type ConfigIssue,
  configIssue,
  type Documents,
  issueText,
  type ParseDocument,
  parseByContentType,
  readTree,
  scopeName,
} from './document-tree.js';
import { LocalFile, lastGoodOf } from './local-file.js';
import { LostVersions } from './lost-versions.js';
import {
  changesTo,
  type Publication,
  Publications,
  publicationsOf,
  type Settled,
  type ValidationResult,
} from './publications.js';
import { rejectedDocumentsOf } from './rejected-documents.js';
import { redactIssue, type SecretReferences } from './secret-references.js';
import { stableOf } from './stable-documents.js';
import type { SchemaIssue, StandardSchema } from './standard-schema.js';

/** Options for `config.bind`. */
export interface BindOptions {
  /**
   * The path of a cache file for the last valid documents, so that the process can start while the cluster is
   * unreachable. It holds a canary version only once that is promoted. Do not share the file between processes.
   * The file of another cluster is ignored.
   */
  readonly file?: string | undefined;
  /**
   * How long to wait for the cluster before using the cache file, in milliseconds. By default, a client waits 3 s for
   * all of its files together, and not at all once every member has refused the connection or has no quorum.
   */
  readonly fileAfterMs?: number | undefined;
  /**
   * Parses each document. By default, documents with a JSON content type are parsed as JSON and all others are text.
   */
  readonly parse?: ParseDocument | undefined;
  /**
   * The secrets that references such as `{"$secret": "prod/db/password"}` may resolve to: document names, or prefixes
   * followed by `*`. Without this option, references are left as they are. Cannot be combined with `file`.
   */
  readonly secrets?: readonly string[] | undefined;
  /** Closes the binding when aborted. */
  readonly signal?: AbortSignal | undefined;
}

/** Describes a change of a binding's value. */
export interface BindingChange<Value> {
  /** The new value. */
  readonly current: Value;
  /** The value before the change. */
  readonly previous: Value;
  /** The properties that were added, changed or removed. */
  readonly differences: readonly Difference[];
  /** The latest store revision that the binding has received. */
  readonly revision: number;
}

/** Describes why some or all of the latest configuration is invalid and was not applied. */
export interface BindingProblem {
  /** A CONFIG_INVALID error. It names the documents and their problems, but does not include their content. */
  readonly error: QuorateError;
  /** The individual validation problems. */
  readonly issues: readonly ConfigIssue[];
  /**
   * The documents (`namespace/key`) whose latest version was rejected: the invalid ones and those published with them.
   */
  readonly heldBack: readonly string[];
}

/** The maximum number of issues that an error message lists. The rest are only counted. */
const maxListedIssues = 5;

function localFile(file: string, scope: BindingScope, onFailure: (message: string) => void): LocalFile {
  try {
    return new LocalFile(file, scope, onFailure);
  } catch (error) {
    throw new TypeError(`file ${errorMessage(error)}`, { cause: error });
  }
}

/** A typed configuration value that stays up to date until it is closed. Created by `config.bind`. */
export class ConfigBinding<Value> {
  private publications = new Publications();
  /** Published changes that have been received but not validated yet. */
  private arrived: Publication[] = [];
  /** The latest documents from the store, or from the cache file until the store responds. */
  private known: Documents = new Map();
  /** The last valid stable documents, which the cache file holds. */
  private stable: Documents | undefined;
  private readonly lost = new LostVersions();
  private settling = false;
  private due = false;
  private latestRevision = 0;
  private applied: { readonly value: Value; readonly source: 'store' | 'file' } | undefined;
  private fallback: { readonly value: Value } | undefined;
  /** The cache file's label, unless the file is ignored. */
  private label: CacheLabel | undefined;
  private fallbackTimer: Cancellable | undefined;
  private readonly log: Log;
  private readonly file: LocalFile | undefined;
  private readonly fileAfterMs: number;
  private readonly changeListeners = new Set<(change: BindingChange<Value>) => void>();
  private readonly problemListeners = new Set<(problem: BindingProblem | undefined) => void>();
  private readonly waiters = new Set<{ resolve(value: Value): void; reject(error: unknown): void }>();
  private currentProblem: BindingProblem | undefined;
  private failure: QuorateError | undefined;
  private closed = false;

  /** @internal Created by `config.bind()`. */
  constructor(
    private readonly source: WatchSource<ConfigEvent> & Partial<Pick<ConfigSource, 'reporter' | 'holds' | 'inherit'>>,
    private readonly scope: BindingScope,
    private readonly schema: StandardSchema<unknown, Value>,
    private readonly options: BindOptions,
    private readonly connection: Connection,
    private readonly secrets?: SecretReferences,
  ) {
    const { file, signal } = options;
    this.log = connection.ring.log;
    if (secrets) secrets.onChange = () => this.scheduleValidation();
    const onFailure = (message: string) => warnAboutCache(this.log, { of: scopeName(scope) }, message);
    this.file = file == null ? undefined : localFile(text(file, 'file'), scope, onFailure);
    this.fileAfterMs = milliseconds(options.fileAfterMs ?? connection.ring.tuning.startMs, 'fileAfterMs');
    if (signal?.aborted) {
      this.closed = true;
      return;
    }
    signal?.addEventListener('abort', this.onAbort);
    void this.start();
  }

  /**
   * The current value. It is deeply frozen and replaced on every change, so a saved reference is a consistent snapshot.
   * @throws QuorateError CONFIG_INVALID (FAILED_PRECONDITION) if there is no valid value yet. Await `ready()` first.
   */
  get current(): Value {
    if (!this.applied)
      throw (
        this.currentProblem?.error ??
        new QuorateError('CONFIG_INVALID', `${scopeName(this.scope)} has not been loaded yet: await ready() first`)
      );
    return this.applied.value;
  }

  /**
   * The source of the current value: `file` until the store provides a valid one. Undefined if there is no value yet.
   */
  get origin(): 'store' | 'file' | undefined {
    return this.applied?.source;
  }

  /** The latest store revision that the binding has received, or 0 if none. */
  get revision(): number {
    return this.latestRevision;
  }

  /** The reason why the latest configuration was rejected, or undefined if it was applied. */
  get problem(): BindingProblem | undefined {
    return this.currentProblem;
  }

  /**
   * The error that closed the binding at its start, such as INVALID_NAME, or the error that currently blocks the updates
   * of its documents or secrets. A binding that has started retries until it is closed.
   */
  get error(): QuorateError | undefined {
    return this.failure ?? (this.closed ? undefined : this.secrets?.stall);
  }

  /**
   * Resolves with the current value as soon as there is one, from the store or, if the store is too slow, from the
   * cache file.
   * @throws QuorateError CONFIG_INVALID if the initial configuration is invalid and there is no usable cache file,
   * DEADLINE_EXCEEDED on timeout, CANCELLED if the binding is closed first, or the error that ended the binding
   */
  ready(options?: { readonly timeoutMs?: number | undefined }): Promise<Value> {
    if (this.applied) return Promise.resolve(this.applied.value);
    if (this.closed) return Promise.reject(this.failure ?? cancelled('the binding is closed'));
    if (this.currentProblem) return Promise.reject(this.currentProblem.error);
    return new Promise((resolve, reject) => {
      const timeoutMs = options?.timeoutMs == null ? undefined : milliseconds(options.timeoutMs, 'timeoutMs');
      const waiter = { resolve, reject };
      this.waiters.add(waiter);
      if (timeoutMs === undefined) return;
      const timer = setLongTimeout(() => {
        this.waiters.delete(waiter);
        const message = `${scopeName(this.scope)} was not loaded within ${timeoutMs} ms: ${this.connection.startup.cause}`;
        reject(new QuorateError('DEADLINE_EXCEEDED', message));
      }, timeoutMs);
      waiter.resolve = (value) => {
        timer.cancel();
        resolve(value);
      };
      waiter.reject = (error) => {
        timer.cancel();
        reject(error);
      };
    });
  }

  /**
   * Calls the listener whenever `current` changes, except for the initial value. Returns a function that removes the
   * listener.
   */
  onChange(listener: (change: BindingChange<Value>) => void): () => void {
    this.changeListeners.add(listener);
    return () => this.changeListeners.delete(listener);
  }

  /**
   * Calls the listener when a problem appears or changes, and with undefined when it is resolved. Returns a function
   * that removes the listener.
   */
  onProblem(listener: (problem: BindingProblem | undefined) => void): () => void {
    this.problemListeners.add(listener);
    return () => this.problemListeners.delete(listener);
  }

  /**
   * Records requests that the application served and how many of them failed. Canary analysis uses these counts to
   * compare canaries with other consumers. This is cheap enough to call for every request; the totals are sent every 10
   * s.
   */
  count(served: { readonly calls: number; readonly errors?: number | undefined }): void {
    const calls = integer(served.calls, 'calls');
    const errors = integer(served.errors ?? 0, 'errors');
    if (calls < 0) throw invalidArgument('calls', 'at least 0', calls);
    if (errors < 0 || errors > calls)
      throw invalidArgument('errors', `between 0 and ${calls} (the number of calls)`, errors);
    this.source.reporter?.count(calls, errors);
    this.secrets?.count(calls, errors);
  }

  /** Stops watching. `current` keeps its last value. */
  close(): void {
    this.end(undefined);
  }

  /** Calls `close()` at the end of a `using` or `await using` block. */
  [Symbol.dispose](): void {
    this.close();
  }

  private readonly onAbort = (): void => this.close();

  private async start(): Promise<void> {
    const stored = await this.file?.load();
    const { ring, startup } = this.connection;
    this.label = stored?.label;
    this.lost.era = this.label?.timeline;
    if (stored && !mismatchOf(this.label ?? {}, ring.origin)) this.source.inherit?.(stored.holds);
    this.stable = stored && lastGoodOf(stored);
    if (this.stable) await this.prepareFallback(this.stable);
    if (this.closed) return;
    if (this.fallback)
      this.fallbackTimer = startup.wait(
        this.fileAfterMs,
        () => this.fallBack(startup.cause),
        this.options.fileAfterMs != null,
      );
    this.source.start(
      {
        onEvent: (event) => this.onEvent(event),
        // A binding that has had only invalid documents is running too: it waits for their fix.
        retriesAfter: () => this.applied !== undefined || this.latestRevision > 0,
        onStall: (error) => {
          this.failure = error;
        },
        onEnd: (error) => this.end(error),
      },
      undefined,
    );
  }

  private async prepareFallback(documents: Documents): Promise<void> {
    const verdict = await this.validate(documents);
    if (!verdict.valid) {
      this.log.warn(
        { file: this.options.file },
        `ignoring the local cache file: ${this.invalid(verdict.issues).message}`,
      );
      return;
    }
    this.publications.begin(documents);
    this.known = documents;
    this.fallback = { value: verdict.value };
  }

  /** Forgets the documents of a cache file that belongs elsewhere. A value that the program already has stays. */
  private checkFile(): void {
    // The store's first event has settled the question.
    if (this.latestRevision > 0) return;
    const mismatch = this.label && mismatchOf(this.label, this.connection.ring.origin);
    if (!mismatch) return;
    this.label = this.fallback = this.stable = undefined;
    this.known = new Map();
    this.publications = new Publications();
    warnAboutCache(
      this.log,
      { of: scopeName(this.scope), file: this.options.file },
      `ignoring the cache file: ${mismatch}`,
    );
  }

  private fallBack(cause: string): void {
    this.fallbackTimer?.cancel();
    this.checkFile();
    if (!this.fallback || this.applied) return;
    warnAboutCache(
      this.log,
      { of: scopeName(this.scope), file: this.options.file, age: this.label && ageOf(this.label), cause },
      'using configuration from the local cache file',
    );
    this.apply(this.fallback.value, 'file');
  }

  private onEvent(event: ConfigEvent): void {
    this.checkFile();
    if (staleMsOf(event) === 0) this.failure = undefined;
    this.latestRevision = event.revision;
    if (event.kind === 'progress') return;
    if (event.kind === 'snapshot') this.keepLost(event.items);
    const known = new Map(this.known);
    if (event.kind === 'snapshot') this.arrived.push(...changesTo(known, event.items));
    else this.arrived.push(...publicationsOf(event.items));
    for (const publication of this.arrived) {
      for (const [key, document] of publication) {
        if (document) known.set(key, document);
        else known.delete(key);
      }
    }
    this.known = known;
    this.scheduleValidation();
  }

  private keepLost(snapshot: readonly ConfigDocument[]): void {
    const { stable, file, connection } = this;
    const loss = this.lost.check(stable, snapshot, connection.ring.origin.timeline);
    if (!loss || !stable) return;
    const copy = file?.keepLost(stable, loss.revision);
    if (file) connection.finishBeforeClose(file.settled());
    const outcome = copy ? `keeping a copy in ${copy}` : 'there is no cache file, so no copy is kept';
    warnAboutCache(this.log, { of: scopeName(this.scope) }, `${loss.message}; ${outcome}`);
  }

  private scheduleValidation(): void {
    this.due = true;
    if (!this.settling) void this.settle();
  }

  /** Validates pending publications, including any that arrive while an asynchronous schema is running. */
  private async settle(): Promise<void> {
    this.settling = true;
    while (this.due && !this.closed) {
      this.due = false;
      const revision = this.latestRevision;
      for (const publication of this.arrived.splice(0)) this.publications.add(publication);
      const settled = await this.publications.settle((documents) => this.validate(documents));
      const value = settled.value ?? (this.secrets && (await this.withNewestSecrets()));
      this.secrets?.sweep();
      if (this.closed) break;
      // Report to the cluster before calling listeners. One may close the binding, and its last report must list the
      // rejection.
      this.source.reporter?.setRejected(rejectedDocumentsOf(this.scope, this.publications, settled.issues));
      this.source.acknowledge(revision);
      this.onSettled({ ...settled, value });
    }
    this.settling = false;
  }

  /**
   * Revalidates the applied documents, so that they pick up changed secrets even while newer documents are rejected.
   */
  private async withNewestSecrets(): Promise<{ readonly of: Value } | undefined> {
    const { applied } = this.publications;
    const verdict = applied && (await this.validate(applied));
    return verdict?.valid ? { of: verdict.value } : undefined;
  }

  private async validate(documents: Documents): Promise<ValidationResult<Value, ConfigIssue>> {
    const { value, issues } = readTree(this.scope, documents, this.options.parse ?? parseByContentType);
    if (issues.length > 0) return { valid: false, issues };
    const rejected = (found: readonly SchemaIssue[]): ValidationResult<Value, ConfigIssue> => ({
      valid: false,
      issues: found.map((issue) => configIssue(this.scope, documents, issue, value)),
    });
    try {
      const filled = this.secrets ? await this.secrets.resolve(value) : { value, issues: [], paths: [] };
      if (filled.issues.length > 0) return rejected(filled.issues);
      const result = await this.schema['~standard'].validate(filled.value);
      if (result.issues) return rejected(result.issues.map((issue) => redactIssue(issue, filled.paths)));
      this.secrets?.accept();
      return { valid: true, value: result.value };
    } catch (error) {
      return {
        valid: false,
        issues: [{ message: `the schema threw an error: ${errorMessage(error)}`, document: undefined, path: [] }],
      };
    }
  }

  private onSettled({ value, issues }: Settled<Value, ConfigIssue>): void {
    const before = this.currentProblem;
    if (issues.length === 0) this.currentProblem = undefined;
    if (value) {
      // A listener may close the client, which waits only for the writes that have started.
      this.save();
      this.apply(value.of, 'store');
    }
    if (issues.length === 0) {
      if (before) this.notify(this.problemListeners, undefined);
      return;
    }
    this.fallBack('the published configuration is invalid');
    const { namespace } = this.scope;
    const heldBack = this.publications.heldKeys.map((key) => `${namespace}/${key}`).sort();
    const error = this.invalid(issues);
    this.currentProblem = { error, issues, heldBack };
    if (error.message === before?.error.message && heldBack.join() === before.heldBack.join()) return;
    this.log.error({ reason: error.reason, heldBack }, error.message);
    this.notify(this.problemListeners, this.currentProblem);
    for (const waiter of this.takeWaiters()) waiter.reject(error);
  }

  private save(): void {
    const { applied } = this.publications;
    if (!applied) return;
    this.stable = stableOf(applied, this.known, this.stable);
    if (!this.file) return;
    const holds = this.source.holds ?? [];
    const label = { ...this.connection.ring.origin, asOfMs: Date.now() };
    this.file.save({ documents: this.stable ?? new Map(), holds, stable: this.stable ?? null, label });
    this.connection.finishBeforeClose(this.file.settled());
  }

  private apply(value: Value, source: 'store' | 'file'): void {
    this.fallbackTimer?.cancel();
    const before = this.applied;
    const found = before ? differences(before.value, value) : [];
    if (before && found.length === 0) {
      this.applied = { value: before.value, source };
      return;
    }
    freeze(value);
    this.applied = { value, source };
    for (const waiter of this.takeWaiters()) waiter.resolve(value);
    if (before)
      this.notify(this.changeListeners, {
        current: value,
        previous: before.value,
        differences: found,
        revision: this.latestRevision,
      });
  }

  private takeWaiters(): { resolve(value: Value): void; reject(error: unknown): void }[] {
    const waiters = [...this.waiters];
    this.waiters.clear();
    return waiters;
  }

  private notify<Event>(listeners: ReadonlySet<(event: Event) => void>, told: Event): void {
    for (const listener of listeners) {
      try {
        listener(told);
      } catch (error) {
        // One failing listener must not affect the binding or the other listeners.
        this.log.error({ error: errorMessage(error) }, 'a binding listener threw an error');
      }
    }
  }

  private invalid(issues: readonly ConfigIssue[]): QuorateError {
    const event = issues.slice(0, maxListedIssues).map((issue) => issueText(this.scope, issue));
    if (issues.length > maxListedIssues) event.push(`and ${issues.length - maxListedIssues} more`);
    const kept = this.applied ? '; keeping the last valid value' : '';
    const text = `the configuration ${scopeName(this.scope)} is not valid${kept}: ${event.join('; ')}`;
    return new QuorateError('CONFIG_INVALID', text);
  }

  private end(error: QuorateError | undefined): void {
    if (this.closed) return;
    this.closed = true;
    this.failure = error;
    this.fallbackTimer?.cancel();
    this.options.signal?.removeEventListener('abort', this.onAbort);
    this.source.close();
    this.secrets?.close();
    this.changeListeners.clear();
    this.problemListeners.clear();
    if (error) this.log.error({ reason: error.reason, error: error.message }, 'a binding stopped because of an error');
    for (const waiter of this.takeWaiters()) waiter.reject(error ?? cancelled('the binding was closed'));
  }
}
