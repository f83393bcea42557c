/** Follows documents for `config sync` and `run`: checks and applies each change, and reports the result. */
import { createHash } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { ExponentialDelay } from '../../base/async/backoff.js';
import { Serial } from '../../base/async/serial.js';
import { setLongTimeout, type Timer } from '../../base/async/timers.js';
import { QuorateError } from '../../base/errors.js';
import { errorMessage } from '../../base/thrown.js';
import { type BindingScope, type Documents, scopeName } from '../../client/binding/document-tree.js';
import { changesTo, Publications, publicationsOf, type ValidationResult } from '../../client/binding/publications.js';
import { rejectedDocumentsOf } from '../../client/binding/rejected-documents.js';
import { ConfigSource } from '../../client/config/config-watch.js';
import { type ConfigDocument, checkHasValue } from '../../client/config/document.js';
import type { ProcessExit } from '../../client/config/exit.js';
import type { Connection } from '../../client/connection/connection.js';
import type { ConfigEvent } from '../../client/watch/events.js';
import { CommandError, CommandExit } from '../exit-codes.js';
import { counted } from '../table.js';
import type { SyncDirectory } from './directory.js';
import { type Hook, runHook } from './hook.js';
import { Rejection } from './rejection.js';
import { SecretFiles } from './secret-files.js';

export type SyncEvent = 'synced' | 'rejected' | 'trouble';

export interface SyncOptions {
  readonly scope: BindingScope;
  /** Without a directory, the documents are only kept in memory. */
  readonly directory?: SyncDirectory | undefined;
  readonly check?: Hook | undefined;
  /** Leaves out documents that this consumer must not receive. */
  readonly select?: ((documents: Documents) => Documents) | undefined;
  /** Throws to reject the documents before they are installed. */
  readonly validate?: ((documents: Documents) => unknown) | undefined;
  /**
   * Makes the program use the installed documents, or throws to reject them.
   * @param restoring true if these are the last good documents, restored after a failure
   */
  readonly reload: (documents: Documents, restoring: boolean) => Promise<void>;
  /** Calls `activate`, which installs and reloads the documents, at the right time. It may also reject them. */
  readonly coordinate?: ((documents: Documents, activate: () => Promise<void>) => Promise<void>) | undefined;
  /** The secrets that `$secret` references may resolve to. */
  readonly secrets?: readonly string[] | undefined;
  /** How long to wait for the first response from the cluster. */
  readonly connectMs: number;
  readonly report: (event: SyncEvent, message: string) => void;
}

/** Publications within this time share one check and one reload. */
const coalesceMs = 100;
/** An idle cluster sends a progress event every 4 s, so a longer silence indicates an outage. */
const idleTimeoutMs = 10_000;
const firstRetryMs = 5_000;
const maxRetryMs = 300_000;

export class Sync {
  /** The documents in effect, from the cluster or from an earlier run. */
  documents: Documents | undefined;
  /** Resolves after the first attempt to sync: with undefined if it succeeded, and otherwise with the error. */
  readonly firstResult: Promise<Error | undefined>;
  /** Resolves when `documents` is set. */
  readonly usable: Promise<void>;
  /** Resolves if the watch ends with an error that retrying cannot fix. */
  readonly failed: Promise<Error>;
  private onResult: (error: Error | undefined) => void = () => {};
  private onUsable: () => void = () => {};
  private onFailed: (error: Error) => void = () => {};
  private readonly source: ConfigSource;
  private readonly secrets: SecretFiles;
  private readonly publications = new Publications();
  private readonly rounds = new Serial();
  private readonly stopping = new AbortController();
  /** The latest documents from the cluster, and the changes that no round has seen yet. */
  private known = new Map<string, ConfigDocument>();
  private arrived: Map<string, ConfigDocument | undefined>[] = [];
  private revision = 0;
  /** Set while the cluster has no documents in the scope. */
  private foundNothing: Error | undefined;
  /** Failed sets of documents by fingerprint, so that unrelated publications do not run them again. */
  private readonly failures = new Map<string, Error>();
  /** Why the program has not loaded the installed documents, if no reload has succeeded yet. */
  private unloaded: Error | undefined;
  private rejection: string | undefined;
  private outage: string | undefined;
  private idleTimer: Timer | undefined;
  private retry: Timer | undefined;
  private readonly retryDelay = new ExponentialDelay(firstRetryMs, maxRetryMs);

  constructor(
    connection: Connection,
    private readonly options: SyncOptions,
  ) {
    this.source = new ConfigSource(connection, options.scope, { isBound: true });
    this.secrets = new SecretFiles(connection, options.secrets, (message) => options.report('trouble', message));
    if (this.secrets.references) this.secrets.references.onChange = () => this.schedule();
    this.firstResult = new Promise((resolve) => {
      this.onResult = resolve;
    });
    this.usable = new Promise((resolve) => {
      this.onUsable = resolve;
    });
    this.failed = new Promise((resolve) => {
      this.onFailed = resolve;
    });
  }

  /** Why the published documents may not be in effect. */
  get problem(): string | undefined {
    return this.outage ?? this.foundNothing?.message ?? this.rejection ?? this.unloaded?.message;
  }

  async start(): Promise<void> {
    const { directory, connectMs } = this.options;
    const { stored, changed } = (await directory?.recover()) ?? {};
    if (stored) {
      this.documents = stored.documents;
      this.known = new Map(stored.documents);
      this.publications.begin(stored.documents);
      this.source.inherit(stored.holds);
      if (changed) await this.restore(stored.documents);
      this.onUsable();
    }
    if (this.stopping.signal.aborted) return;
    this.expectEvent(connectMs);
    this.source.start(
      {
        onEvent: (event) => this.onEvent(event),
        retriesAfter: (denial) => {
          if (!this.documents) return false;
          this.expectEvent(Number.POSITIVE_INFINITY);
          this.onOutage(denial);
          return true;
        },
        onEnd: (error) => {
          if (!error) return;
          this.onResult(error);
          this.onFailed(error);
        },
      },
      undefined,
    );
  }

  /**
   * Stops following, kills a running check, and waits for a running reload.
   * @param exit why the process ends, if it does
   */
  async close(exit?: ProcessExit): Promise<void> {
    if (!this.stopping.signal.aborted) {
      this.stopping.abort();
      this.idleTimer?.cancel();
      this.retry?.cancel();
      this.source.reporter.exit = exit;
      this.source.close();
      this.secrets.references?.close();
    }
    await this.rounds.run(async () => {});
  }

  private expectEvent(withinMs: number): void {
    this.idleTimer?.cancel();
    this.idleTimer = setLongTimeout(
      () => this.onOutage(new QuorateError('UNREACHABLE', 'no response from the cluster')),
      withinMs,
    );
  }

  private onOutage(error: Error): void {
    if (this.outage !== error.message) this.options.report('trouble', this.withFallback(error));
    this.outage = error.message;
    this.onResult(error);
  }

  private withFallback({ message }: Error): string {
    return this.documents ? `${message}; keeping the last good configuration` : message;
  }

  private onEvent(event: ConfigEvent): void {
    this.expectEvent(idleTimeoutMs);
    if (this.outage !== undefined) this.options.report('trouble', 'the cluster is responding again');
    this.outage = undefined;
    if (event.kind === 'progress') return;
    this.revision = event.revision;
    const isFullState = event.kind === 'snapshot' || this.foundNothing !== undefined;
    this.foundNothing = undefined;
    if (isFullState && event.items.length === 0) {
      // A mistyped prefix or a new, empty cluster must not wipe the files.
      const { scope } = this.options;
      const hint = 'prefix' in scope && /\.\w+\/$/.test(scope.prefix) ? ': specify a prefix, not a document' : '';
      const error = new CommandError(`no documents found at ${scopeName(scope)}${hint}`, CommandExit.NOT_FOUND);
      this.foundNothing = error;
      this.options.report('trouble', this.withFallback(error));
      this.source.acknowledge(event.revision);
      this.onResult(error);
      return;
    }
    // Snapshots and conflated events do not show which changes were published together, so they are applied as a unit.
    const changes = isFullState ? changesTo(this.known, event.items) : publicationsOf(event.items);
    const publication = new Map(changes.flatMap((each) => [...each]));
    for (const [key, document] of publication) {
      if (document) this.known.set(key, document);
      else this.known.delete(key);
    }
    if (publication.size > 0) this.arrived.push(publication);
    this.retryDelay.reset();
    this.schedule();
  }

  private schedule(): void {
    this.rounds.runShared(() => this.settle()).catch((error: unknown) => this.onFailed(toError(error)));
  }

  private async settle(): Promise<void> {
    const { scope, report, directory } = this.options;
    const { publications, source } = this;
    await pause(coalesceMs);
    if (this.stopping.signal.aborted) return;
    this.retry?.cancel();
    const { revision } = this;
    for (const publication of this.arrived.splice(0)) {
      publications.add(publication);
      // Publishing the same content again is a request to try it again.
      if (publications.heldKeys.length === publication.size) this.failures.clear();
    }
    const wasUnloaded = this.unloaded;
    const [error] = (await publications.settle((documents) => this.attempt(documents))).issues;
    if (this.stopping.signal.aborted) return;
    const { references } = this.secrets;
    // The applied documents follow their secrets even while newer documents are rejected.
    if (references && publications.applied && publications.heldKeys.length > 0)
      await this.attempt(publications.applied);
    references?.sweep();
    if (wasUnloaded && this.unloaded === wasUnloaded && this.documents) await this.loadAgain(this.documents);
    const { heldKeys } = publications;
    const { document, reason, retry } = error instanceof Rejection ? error.details : { retry: true };
    const names = heldKeys.map((key) => `${scope.namespace}/${key}`);
    const issues = (document !== undefined && names.includes(document) ? [document] : names).map((name) => ({
      document: name,
      message: reason ?? error?.message ?? '',
      path: [],
    }));
    source.reporter.setRejected(rejectedDocumentsOf(scope, publications, issues));
    // The program may only not be running yet, so this is no rejection, which would roll a release back.
    if (!this.unloaded) source.acknowledge(revision);
    // A retry can change the result without changing the revision.
    source.reporter.sendSoon();
    const failure = heldKeys.length > 0 || references ? error : undefined;
    const rejection = failure && `rejected ${listed(names) || 'a changed secret'}: ${this.withFallback(failure)}`;
    if (rejection !== undefined && rejection !== this.rejection) report('rejected', rejection);
    this.rejection = rejection;
    if (!failure) this.failures.clear();
    if (this.unloaded || (failure && retry)) this.retryLater();
    if (this.documents)
      await directory
        ?.remember({ documents: this.documents, holds: source.holds })
        .catch((cause: unknown) => report('trouble', errorMessage(cause)));
    this.onResult(failure);
  }

  /** A check or reload can fail because of the host, such as a full disk or a program that is not running yet. */
  private retryLater(): void {
    if (this.stopping.signal.aborted) return;
    this.retry = setLongTimeout(() => {
      this.failures.clear();
      this.schedule();
    }, this.retryDelay.next());
  }

  private async attempt(published: Documents): Promise<ValidationResult<undefined, Error>> {
    let fingerprint: string | undefined;
    try {
      const documents = await this.secrets.resolve(this.options.select?.(published) ?? published);
      fingerprint = fingerprintOf(documents);
      if (this.documents && fingerprint === fingerprintOf(this.documents)) this.documents = documents;
      else if (this.failures.has(fingerprint)) throw this.failures.get(fingerprint);
      else await this.apply(documents);
      this.secrets.references?.accept();
      return { valid: true, value: undefined };
    } catch (cause) {
      const error = toError(cause);
      if (fingerprint !== undefined) this.failures.set(fingerprint, error);
      return { valid: false, issues: [error] };
    }
  }

  private async apply(documents: Documents): Promise<void> {
    const { directory, check, validate, coordinate } = this.options;
    const { signal } = this.stopping;
    if ((await directory?.recreate()) && this.documents) {
      // The last good files come first, because the new ones may be rejected.
      await directory?.install({ documents: this.documents, holds: this.source.holds });
      await directory?.commit();
    }
    for (const document of documents.values()) checkHasValue(document);
    validate?.(documents);
    await directory?.check(documents, check && ((staged) => runHook(check, staged, documents, signal)));
    signal.throwIfAborted();
    await (coordinate ? coordinate(documents, () => this.activate(documents)) : this.activate(documents));
  }

  private async activate(documents: Documents): Promise<void> {
    const { directory, reload, report, scope } = this.options;
    await directory?.install({ documents, holds: this.source.holds });
    const before = this.documents;
    this.documents = documents;
    try {
      await reload(documents, false);
      this.unloaded = undefined;
    } catch (error) {
      if (before) {
        await this.restore(before);
        throw error;
      }
      // There is nothing to restore, and the program may be waiting for these files in order to start.
      report('trouble', `${errorMessage(error)}; keeping the files, because there are no earlier ones`);
      this.unloaded = toError(error);
      this.onResult(this.unloaded);
    }
    await directory?.commit().catch((error: unknown) => report('trouble', errorMessage(error)));
    report('synced', `synced ${counted(documents.size, 'document')} from ${scopeName(scope)}`);
    this.onUsable();
  }

  private async loadAgain(documents: Documents): Promise<void> {
    const { reload, report, scope } = this.options;
    try {
      await reload(documents, false);
      this.unloaded = undefined;
      report('synced', `reloaded ${counted(documents.size, 'document')} from ${scopeName(scope)}`);
    } catch (error) {
      this.unloaded = toError(error);
    }
  }

  /** Reloads again after reverting, because a reload that failed may have taken effect in part. */
  private async restore(documents: Documents): Promise<void> {
    const { directory, reload, report } = this.options;
    const warn = (error: unknown) => report('trouble', `while restoring the last good files: ${errorMessage(error)}`);
    this.documents = documents;
    await directory?.revert().catch(warn);
    await reload(documents, true).catch(warn);
    await directory?.commit().catch(warn);
  }
}

/** Covers only what a program can see, so that promoting or republishing the same content causes no reload. */
function fingerprintOf(documents: Documents): string {
  const hash = createHash('sha256');
  for (const [key, { value, secret, withheld, contentType }] of [...documents].sort(([a], [b]) => (a < b ? -1 : 1)))
    hash.update(JSON.stringify([key, secret, withheld, contentType, value.length])).update(value);
  return hash.digest('hex');
}

function listed(names: readonly string[]): string {
  return names.length > 3 ? `${names.slice(0, 3).join(', ')} and ${names.length - 3} more` : names.join(', ');
}

function toError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error));
}
