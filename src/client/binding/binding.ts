/** Binds configuration documents to a typed, validated value that updates automatically. */

import { QuorateError } from '../../base/errors.js';
import type { Log } from '../../base/log.js';
import { errorMessage } from '../../base/thrown.js';
import type { HeldBack } from '../../wire/proto/gen/quorate.js';
import { addAbortListener, removeAbortListener } from '../abort-listeners.js';
import { ageOf, type CacheLabel, mismatchOf, warnAboutCache } from '../cache-label.js';
import { invoke, isThenable, type Outcome, withoutMessage } from '../callbacks.js';
import { ChangeListeners } from '../change-listeners.js';
import { integer, invalidArgument, milliseconds, text } from '../checks.js';
import type { ConfigSource } from '../config/config-watch.js';
import type { ConfigDocument } from '../config/document.js';
import type { Connection } from '../connection/connection.js';
import { opaque } from '../connection/opaque.js';
import type { Cancellable } from '../connection/transport.js';
import { cancelled } from '../errors.js';
import { type ReadyOptions, throwIfAborted, Waiters } from '../waiters.js';
import { warn } from '../warnings.js';
import type { ConfigEvent } from '../watch/events.js';
import type { WatchSource } from '../watch/resumable-watch.js';
import { staleMsOf, warnAboutStop } from '../watch/stalls.js';
import { AppliedVersions, hasSecret } from './applied-versions.js';
import { type Difference, differences, freeze, type Validated } from './difference.js';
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
import { rejectedDocumentsOf, withListenerFailures } from './rejected-documents.js';
import { redactIssue, type SecretReferences, secretIsInvalid } from './secret-references.js';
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
   * all of its files together, and not at all once every member has refused the connection or has no quorum. A large
   * snapshot that is still arriving extends the wait, to at most ten times its length.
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

type ChangeListener<Value> = (change: BindingChange<Value>) => unknown;
type ProblemListener = (problem: BindingProblem | undefined) => void;

/** A change as it was delivered to a listener. */
interface Delivery<Value> {
  readonly change: BindingChange<Value>;
  readonly validated: Validated<Value>;
  /** The documents that are blamed if the listener fails. */
  readonly names: readonly string[];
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
  private applied: (Validated<Value> & { readonly source: 'store' | 'file' }) | undefined;
  private readonly versions = new AppliedVersions();
  /** The documents whose latest version is not valid. */
  private rejected: readonly HeldBack[] = [];
  private fallback: Validated<Value> | undefined;
  /** The cache file's label, unless the file is ignored. */
  private label: CacheLabel | undefined;
  private fallbackTimer: Cancellable | undefined;
  private readonly log: Log;
  private readonly file: LocalFile | undefined;
  private readonly fileAfterMs: number;
  private readonly changeListeners = new ChangeListeners<ChangeListener<Value>, Delivery<Value>>(
    (listener, delivery) => this.deliver(listener, delivery),
    (overtaken) => this.correctionOf(overtaken),
  );
  private readonly problemListeners = new ChangeListeners<ProblemListener, { problem: BindingProblem | undefined }>(
    (listener, { problem }) => this.call('an onProblem listener', listener, problem),
    () => ({ problem: this.currentProblem }),
  );
  private readonly waiters = new Waiters<Value>();
  private currentProblem: BindingProblem | undefined;
  private failure: QuorateError | undefined;
  /** Why there may be no documents. */
  private emptyHint: string | undefined;
  private closed = false;

  /** @internal Created by `config.bind()`. */
  constructor(
    private readonly source: WatchSource<ConfigEvent> & Partial<Pick<ConfigSource, 'reporter' | 'holds' | 'inherit'>>,
    private readonly scope: BindingScope,
    private readonly schema: StandardSchema<unknown, Value>,
    private readonly options: BindOptions,
    private readonly connection: Connection,
    private readonly secrets?: SecretReferences,
    // Runs before the first result is reported, if there are no documents, and may say why. It must not reject.
    private onEmpty?: () => Promise<string | undefined>,
  ) {
    const { file, signal } = options;
    this.log = connection.log;
    if (secrets) secrets.onChange = () => this.scheduleValidation();
    const onFailure = (message: string) => warnAboutCache(this.log, { of: scopeName(scope) }, message);
    this.file = file == null ? undefined : localFile(text(file, 'file'), scope, onFailure);
    this.fileAfterMs = milliseconds(options.fileAfterMs ?? connection.tuning.startMs, 'fileAfterMs');
    if (signal?.aborted) {
      this.closed = true;
      return;
    }
    addAbortListener(signal, this.onAbort);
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
   * DEADLINE_EXCEEDED on timeout, CANCELLED if the wait is aborted or the binding is closed first, or the error that
   * ended the binding
   */
  async ready(options?: ReadyOptions): Promise<Value> {
    throwIfAborted(options?.signal);
    if (this.applied) return this.applied.value;
    if (this.closed) throw this.failure ?? cancelled('the binding is closed', this.options.signal);
    if (this.currentProblem) throw this.currentProblem.error;
    const { scope, connection } = this;
    return this.waiters.add(
      options,
      (timeoutMs) => `${scopeName(scope)} was not loaded within ${timeoutMs} ms: ${connection.startup.cause}`,
    );
  }

  /**
   * Calls the listener whenever `current` changes, except for the initial value. Returns a function that removes the
   * listener.
   *
   * The listener is not awaited. If it throws or rejects, the client warns and reports that version as rejected, which
   * stops a canary release. `current` keeps the new value, and the other listeners still run.
   *
   * If its promise settles after that of a later call, the listener is called again with the current value, and with the
   * overtaken one as `previous`. A program therefore ends on the newest value. If that repeat fails, the client only
   * warns.
   * @example
   * settings.onChange(({ current, previous }) => console.log(`${previous.limit} is now ${current.limit}`));
   */
  onChange(listener: (change: BindingChange<Value>) => unknown): () => void {
    return this.changeListeners.add(listener);
  }

  /**
   * Calls the listener when a problem appears or changes, and with undefined when it is resolved. Returns a function
   * that removes the listener.
   */
  onProblem(listener: (problem: BindingProblem | undefined) => void): () => void {
    return this.problemListeners.add(listener);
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
    const { endpoints, startup } = this.connection;
    this.label = stored?.label;
    this.lost.era = this.label?.timeline;
    if (stored && !mismatchOf(this.label ?? {}, endpoints.origin)) this.source.inherit?.(stored.holds);
    this.stable = stored && lastGoodOf(stored);
    if (this.stable) await this.prepareFallback(this.stable);
    if (this.closed) return;
    if (this.fallback)
      this.fallbackTimer = startup.waitForState(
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
      warnAboutCache(
        this.log,
        { file: this.options.file },
        `ignoring the local cache file: ${this.invalid(verdict.issues).message}`,
      );
      return;
    }
    this.publications.begin(documents);
    this.known = documents;
    this.fallback = verdict.value;
  }

  /** Forgets the documents of a cache file that belongs elsewhere. A value that the program already has stays. */
  private checkFile(): void {
    // The store's first event has settled the question.
    if (this.latestRevision > 0) return;
    const mismatch = this.label && mismatchOf(this.label, this.connection.endpoints.origin);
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
    this.apply(this.fallback, 'file', this.noteVersions());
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
    const loss = this.lost.check(stable, snapshot, connection.endpoints.origin.timeline);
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
      const { onEmpty } = this;
      this.onEmpty = undefined;
      if (this.known.size > 0) this.emptyHint = undefined;
      else if (onEmpty) this.emptyHint = await onEmpty();
      const settled = await this.publications.settle((documents) => this.validate(documents));
      const value = settled.value ?? (this.secrets && (await this.withNewestSecrets()));
      this.secrets?.sweep();
      if (this.closed) break;
      // Report to the cluster before calling listeners. One may close the binding, and its last report must list the
      // rejection.
      const changed = value ? this.noteVersions() : [];
      this.rejected = rejectedDocumentsOf(this.scope, this.publications, settled.issues);
      this.reportRejections();
      this.source.acknowledge(revision);
      this.onSettled({ ...settled, value }, changed);
    }
    this.settling = false;
  }

  /**
   * Revalidates the applied documents, so that they pick up changed secrets even while newer documents are rejected.
   */
  private async withNewestSecrets(): Promise<{ readonly of: Validated<Value> } | undefined> {
    const { applied } = this.publications;
    const verdict = applied && (await this.validate(applied));
    return verdict?.valid ? { of: verdict.value } : undefined;
  }

  private async validate(documents: Documents): Promise<ValidationResult<Validated<Value>, ConfigIssue>> {
    const { value, issues } = readTree(this.scope, documents, this.parse);
    if (issues.length > 0) return { valid: false, issues };
    const rejected = (found: readonly SchemaIssue[]): ValidationResult<never, ConfigIssue> => ({
      valid: false,
      issues: found.map((issue) => configIssue(this.scope, documents, issue, value)),
    });
    try {
      const filled = this.secrets ? await this.secrets.resolve(value) : { value, issues: [], paths: [] };
      if (filled.issues.length > 0) return rejected(filled.issues);
      const result = await this.schema['~standard'].validate(filled.value);
      if (result.issues) return rejected(result.issues.map((issue) => redactIssue(issue, filled.paths)));
      this.secrets?.accept();
      return { valid: true, value: { value: result.value, input: filled.value } };
    } catch (error) {
      const cause = this.secrets || hasSecret(documents) ? withoutMessage(error) : errorMessage(error);
      return {
        valid: false,
        issues: [{ message: `the schema threw an error: ${cause}`, document: undefined, path: [] }],
      };
    }
  }

  private onSettled({ value, issues }: Settled<Validated<Value>, ConfigIssue>, changed: readonly string[]): void {
    const before = this.currentProblem;
    if (issues.length === 0) this.currentProblem = undefined;
    if (value) {
      // A listener may close the client, which waits only for the writes that have started.
      this.save();
      this.apply(value.of, 'store', changed);
    }
    if (issues.length === 0) {
      if (before) this.notifyProblem();
      return;
    }
    this.fallBack('the published configuration is invalid');
    const { namespace } = this.scope;
    const heldBack = this.publications.heldKeys.map((key) => `${namespace}/${key}`).sort();
    const error = this.invalid(issues);
    this.currentProblem = { error, issues, heldBack };
    if (error.message === before?.error.message && heldBack.join() === before.heldBack.join()) return;
    warn(this.log, {
      code: 'QUORATE_CONFIG_INVALID',
      level: 'error',
      message: error.message,
      fields: { reason: error.reason, heldBack },
      text: error.message,
      isHandled: this.problemListeners.size > 0 || !this.waiters.isEmpty,
    });
    this.notifyProblem();
    this.waiters.reject(error);
  }

  private save(): void {
    const { applied } = this.publications;
    if (!applied) return;
    this.stable = stableOf(applied, this.known, this.stable);
    if (!this.file) return;
    const holds = this.source.holds ?? [];
    const label = { ...this.connection.endpoints.origin, asOfMs: Date.now() };
    this.file.save({ documents: this.stable ?? new Map(), holds, stable: this.stable ?? null, label });
    this.connection.finishBeforeClose(this.file.settled());
  }

  /** Records the versions behind a new value, and returns the names of the documents that have new content. */
  private noteVersions(): string[] {
    return this.versions.update(this.publications.applied?.values() ?? [], this.secrets?.applied ?? []);
  }

  private reportRejections(): void {
    const { failures } = this.versions;
    this.source.reporter?.setRejected(
      withListenerFailures(this.rejected, this.scope, this.publications.applied, failures),
    );
    this.secrets?.setFailures(failures);
  }

  /** @param changed the names of the documents that have new content */
  private apply(validated: Validated<Value>, source: 'store' | 'file', changed: readonly string[]): void {
    this.fallbackTimer?.cancel();
    const before = this.applied;
    const found = before ? differences(before, validated, changed.length > 0) : [];
    const { value } = before && found.length === 0 ? before : validated;
    // The input may hold secrets that the schema's output hides.
    this.applied = opaque({ value, input: validated.input, source });
    if (before && found.length === 0) return;
    freeze(value);
    this.waiters.resolve(value);
    if (!before) return;
    const change = { current: value, previous: before.value, differences: found, revision: this.latestRevision };
    this.changeListeners.notify({ change, validated: this.applied, names: changed });
  }

  private deliver(listener: ChangeListener<Value>, { change, names }: Delivery<Value>): Outcome {
    const outcome = this.call('an onChange listener', listener, change, () => this.versions.hasHadSecrets);
    if (outcome !== undefined)
      void this.versions.follow(names, outcome).then((hasFailed) => hasFailed && this.reportRejections());
    return outcome;
  }

  /** Returns the change from the values of overtaken calls to the current one, unless they are equal. */
  private correctionOf(overtaken: readonly Delivery<Value>[]): Delivery<Value> | undefined {
    const { applied, latestRevision: revision } = this;
    const last = overtaken.at(-1);
    if (!applied || !last) return undefined;
    const all = overtaken.flatMap(({ validated }) => differences(validated, applied, true));
    const found = [...new Map(all.map((each) => [JSON.stringify(each.path), each])).values()];
    if (found.length === 0) return undefined;
    const change = { current: applied.value, previous: last.validated.value, differences: found, revision };
    // A version is judged by its first delivery. A repeat may fail only because that one succeeded, as with EADDRINUSE.
    return { change, validated: applied, names: [] };
  }

  private notifyProblem(): void {
    this.problemListeners.notify({ problem: this.currentProblem });
  }

  private call<Event>(name: string, callback: (event: Event) => unknown, event: Event, hasSecrets?: () => boolean) {
    return invoke(this.log, `${name} of the binding ${scopeName(this.scope)}`, callback, event, hasSecrets);
  }

  /** A parser's exception makes a document invalid. Its promise is not awaited, so a rejection is only reported. */
  private readonly parse: ParseDocument = (document) => {
    const parsed = (this.options.parse ?? parseByContentType)(document);
    if (!isThenable(parsed)) return parsed;
    const outcome = document.secret ? parsed.then(undefined, () => Promise.reject(secretIsInvalid)) : parsed;
    void this.call('the parser', (promise) => promise, outcome);
    return parsed;
  };

  private invalid(issues: readonly ConfigIssue[]): QuorateError {
    const event = issues.slice(0, maxListedIssues).map((issue) => issueText(this.scope, issue));
    if (issues.length > maxListedIssues) event.push(`and ${issues.length - maxListedIssues} more`);
    if (this.emptyHint) event.push(this.emptyHint);
    const kept = this.applied ? '; keeping the last valid value' : '';
    const text = `the configuration ${scopeName(this.scope)} is not valid${kept}: ${event.join('; ')}`;
    return new QuorateError('CONFIG_INVALID', text);
  }

  private end(error: QuorateError | undefined): void {
    if (this.closed) return;
    this.closed = true;
    this.failure = error;
    this.fallbackTimer?.cancel();
    removeAbortListener(this.options.signal, this.onAbort);
    this.source.close();
    this.secrets?.close();
    this.changeListeners.clear();
    this.problemListeners.clear();
    if (error) warnAboutStop(this.log, 'a binding', error, !this.waiters.isEmpty);
    this.waiters.reject(error ?? cancelled('the binding was closed', this.options.signal));
  }
}
