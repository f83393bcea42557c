/** Finds deleted documents and removes their history, in commands of bounded size. */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { limits } from '../../base/limits.js';
import { type ConfigPurgeCommand, isDeleted } from '../../core/machine/commands/config-purge.js';
import type { StateMachine } from '../../core/machine/state-machine.js';
import type { DocumentName } from '../../core/model/config-keys.js';
import type { Submission } from '../../replica/writes/submit.js';

export interface PurgeRequest {
  selects(name: DocumentName): boolean;
  /** Purge only documents deleted at or before this wall-clock time. Undefined purges all deleted documents. */
  readonly deletedByMs: number | undefined;
  /** Count the documents without purging them. */
  readonly dryRun: boolean;
}

export interface PurgeHost {
  /** Call again after each `await`: installing a Raft snapshot replaces the state machine. */
  machine(): StateMachine;
  submit(command: ConfigPurgeCommand): Promise<Submission>;
  isCancelled(): boolean;
}

export interface Purged {
  documents: number;
  versions: number;
  /** True if the purge stopped at `limits.purgedDocumentsPerCall`. */
  more: boolean;
}

interface Found extends DocumentName {
  readonly version: number;
  readonly kept: number;
}

/** The scan yields to the event loop after this long. */
const turnMs = 5;

export async function purge(host: PurgeHost, request: PurgeRequest): Promise<Purged> {
  const found = await findDeleted(host, request);
  const purged = { documents: 0, versions: 0, more: !request.dryRun && found.length >= limits.purgedDocumentsPerCall };
  for (const [namespace, batch] of inBatches(found)) {
    if (host.isCancelled()) break;
    const counts = request.dryRun ? batch.map(({ kept }) => kept) : await submit(host, namespace, batch);
    purged.documents += counts.filter((count) => count > 0).length;
    purged.versions += counts.reduce((sum, count) => sum + count, 0);
  }
  return purged;
}

async function findDeleted(host: PurgeHost, { selects, deletedByMs, dryRun }: PurgeRequest): Promise<Found[]> {
  const found: Found[] = [];
  const pendingKeys = new Map<string, ReadonlySet<string>>();
  let turnEnd = performance.now() + turnMs;
  for (const name of host.machine().documents.names()) {
    if (performance.now() > turnEnd) {
      await nextTurn();
      if (host.isCancelled()) break;
      turnEnd = performance.now() + turnMs;
    }
    const machine = host.machine();
    if (!selects(name) || !isDeleted(machine, name)) continue;
    const { namespace, key } = name;
    const pending = pendingKeys.get(namespace) ?? machine.proposals.pendingKeys(namespace);
    pendingKeys.set(namespace, pending);
    const kept = machine.documents.keptVersions(namespace, key).length;
    if (kept === 0 || pending.has(key)) continue;
    if (deletedByMs !== undefined && lastChangeMs(machine, name) > deletedByMs) continue;
    found.push({ namespace, key, version: machine.documents.lastVersion(namespace, key), kept });
    if (!dryRun && found.length === limits.purgedDocumentsPerCall) break;
  }
  return found;
}

/**
 * Returns the time of a document's last change. A deletion that is part of a canary release takes effect when the
 * release ends.
 */
function lastChangeMs(machine: StateMachine, { namespace, key }: DocumentName): number {
  const last = machine.documents.lastVersion(namespace, key);
  const release = machine.releases.ofVersion(namespace, key, last);
  return release?.movedAtMs ?? machine.configVersion(namespace, key, last)?.publishedAtMs ?? 0;
}

function* inBatches(found: readonly Found[]): Generator<[namespace: string, Found[]]> {
  const open = new Map<string, { batch: Found[]; versions: number }>();
  for (const document of found) {
    const { batch, versions } = open.get(document.namespace) ?? { batch: [], versions: 0 };
    const isFull = versions + document.kept > limits.purgedVersionsPerCommand;
    if (isFull) yield [document.namespace, batch.splice(0)];
    batch.push(document);
    open.set(document.namespace, { batch, versions: (isFull ? 0 : versions) + document.kept });
  }
  for (const [namespace, { batch }] of open) yield [namespace, batch];
}

/** Resolves to the number of versions removed from each document. */
async function submit(host: PurgeHost, namespace: string, batch: readonly Found[]): Promise<readonly number[]> {
  const documents = batch.map(({ key, version }) => ({ key, version }));
  const { error, outcome } = await host.submit({ kind: 'configPurge', namespace, documents });
  if (error) throw error;
  return outcome.result.kind === 'configPublish' ? outcome.result.versions : [];
}
