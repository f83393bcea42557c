/**
 * `quorate import --from-consul`: copies keys and the catalog, follows changes, and compares the cluster with Consul.
 */

import { pause } from '../../../base/async/timers.js';
import type { CallSettings } from '../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { counted, escapeControls } from '../../../terminal/output/table.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { ProgressBar } from '../progress.js';
import { readCatalog, waitForChange } from './catalog.js';
import { CatalogCopy, type SourceCatalog } from './catalog-copy.js';
import { type Blocking, ConsulServer } from './consul-server.js';
import { type Copied, SourceComparison } from './findings.js';
import { KeyCopy, readKeys, type SourceKeys } from './keys.js';
import { listCatalogFeatures, listOtherFeatures, readDatacenters } from './not-imported.js';
import type { ConsulServers } from './options.js';
import { report } from './report.js';
import { ConsulImportState, defaultStateFile } from './state.js';
import { incompleteReason } from './visibility.js';

/** The pauses between syncs with --follow. Every sync reads all keys or the whole catalog, so syncs are spaced out. */
const keysPauseMs = 100;
const catalogPauseMs = 500;
const waitMs = 60_000;
const retryMs = 1_000;
/** Health checks keep changing the catalog after the writers have stopped, so one comparison can fail by chance. */
const maxCatalogComparisons = 3;

export interface ConsulOptions {
  readonly servers: ConsulServers;
  /** If not empty, the catalog is not imported. */
  readonly prefix: string;
  readonly follow: boolean;
  readonly state?: string | undefined;
  readonly keepExtra?: boolean | undefined;
}

export async function importConsul(options: ConsulOptions, settings: CallSettings, terminal: Terminal): Promise<void> {
  const { servers, prefix } = options;
  const consul = new ConsulServer('Consul', servers, settings.timeoutMs);
  const [datacenter = ''] = await readDatacenters(consul);
  // This string is saved in the state file and hashed into its name, so it must not change.
  const source = { consul: `${datacenter} at ${servers.endpoints.toSorted().join(',')}`, prefix };
  const state = await ConsulImportState.open(options.state ?? defaultStateFile(source), source);
  const cluster = new ConsulServer('the cluster', settings, settings.timeoutMs);
  await new ConsulImport(consul, cluster, state, options, settings, terminal).run().finally(() => cluster.close());
}

class ConsulImport {
  private readonly keys: KeyCopy;
  private readonly catalog: CatalogCopy;
  private readonly hasCatalog: boolean;
  private readonly bar: ProgressBar;
  private readonly interrupted: AbortSignal;
  private readonly warnings = new Set<string>();
  /** The reason, if any, why the latest read of the keys or the catalog may be incomplete. */
  private readonly incomplete = new Map<'keys' | 'catalog', string>();
  private savedVersion: string;

  constructor(
    private readonly consul: ConsulServer,
    cluster: ConsulServer,
    private readonly state: ConsulImportState,
    private readonly options: ConsulOptions,
    private readonly settings: CallSettings,
    private readonly terminal: Terminal,
  ) {
    this.keys = new KeyCopy(cluster, options.prefix, state.keys, () => this.save());
    this.catalog = new CatalogCopy(cluster, state);
    this.hasCatalog = options.prefix === '';
    this.bar = new ProgressBar(terminal, settings.format !== undefined);
    this.interrupted = terminal.interrupted();
    this.savedVersion = this.stateVersion;
  }

  async run(): Promise<void> {
    const { interrupted } = this;
    let comparison: SourceComparison;
    try {
      await this.copy(interrupted);
      if (interrupted.aborted) throw new CommandError('interrupted; run the same command again to continue');
      const { keys, services } = this.copied;
      const deleted =
        keys.deletes + services.deletes > 0
          ? `; deleted: ${counted(keys.deletes, 'key')}, ${counted(services.deletes, 'service')}`
          : '';
      this.bar.line(`copied: ${counted(keys.puts, 'key')}, ${counted(services.puts, 'service')}${deleted}`);
      if (this.options.follow) {
        await this.follow();
        await this.copy();
      }
      comparison = await this.compare();
    } finally {
      await this.save();
    }
    const { keys, nodes, services } = comparison;
    const catalog = `, and so is the catalog (${counted(services, 'service')}, ${counted(nodes, 'node')})`;
    const summary = {
      fields: { copied: this.copied, state: this.state.file },
      overwritten: this.keys.overwritten,
      equal: `${counted(keys, 'key is', 'keys are')} equal${this.hasCatalog ? catalog : ''}`,
      advice: 'stop the writers and run the command again; --keep-extra accepts entries that only the cluster has',
    };
    report(comparison, summary, this.settings.format, this.terminal);
  }

  private get copied() {
    return { keys: this.keys.copied, ...this.catalog.copied };
  }

  private async copy(signal?: AbortSignal): Promise<void> {
    await this.keys.sync(await this.readKeys(), signal);
    await this.save();
    if (this.hasCatalog && !signal?.aborted) await this.catalog.sync(await this.readCatalog(), signal);
  }

  private async follow(): Promise<void> {
    await this.save();
    this.bar.line('replicating changes from Consul; press Ctrl-C to stop');
    const failed = new AbortController();
    const signal = AbortSignal.any([this.interrupted, failed.signal]);
    let index = 0;
    const followKeys = async (): Promise<void> => {
      const source = await this.readKeys({ index, waitMs, signal });
      await this.keys.sync(source, signal);
      // The index goes backwards if Consul is restored from a snapshot.
      index = source.index < index ? 0 : source.index;
    };
    let catalog: SourceCatalog | undefined;
    const followCatalog = async (): Promise<void> => {
      if (catalog) await waitForChange(this.consul, catalog, { waitMs, signal });
      const source = await this.readCatalog();
      await this.catalog.sync(source, signal);
      catalog = source;
    };
    const loops = [this.repeat(followKeys, keysPauseMs, signal)];
    if (this.hasCatalog) loops.push(this.repeat(followCatalog, catalogPauseMs, signal));
    try {
      await Promise.all(loops);
    } finally {
      failed.abort();
      await Promise.allSettled(loops);
      this.bar.clear();
    }
  }

  /** Repeats `step` until the signal aborts. Keeps retrying while Consul or the cluster is unavailable. */
  private async repeat(step: () => Promise<void>, pauseMs: number, signal: AbortSignal): Promise<void> {
    const { terminal } = this;
    let isFailing = false;
    while (!signal.aborted) {
      try {
        await step();
        if (isFailing) terminal.writeError('replication resumed');
        isFailing = false;
      } catch (error) {
        if (signal.aborted) return;
        if (!(error instanceof CommandError) || error.exitCode !== CommandExit.UNAVAILABLE) throw error;
        if (!isFailing) terminal.writeError(`${escapeControls(error.message)}; retrying`);
        isFailing = true;
      }
      await this.save();
      for (const reason of this.incomplete.values()) this.warnOnce(`${reason}; nothing is deleted until then`);
      const { keys, services } = this.copied;
      this.bar.status(
        `copied ${counted(changesOf(keys), 'key change')} and ${counted(changesOf(services), 'service change')}`,
      );
      if (!signal.aborted) await pause(isFailing ? retryMs : pauseMs, signal);
    }
  }

  /** Compares the cluster with Consul. Reads both again, so that the result describes the source as it is now. */
  private async compare(): Promise<SourceComparison> {
    let comparison: SourceComparison;
    for (let attempt = 1; ; attempt++) {
      comparison = new SourceComparison(this.options.keepExtra === true);
      if (!this.hasCatalog) break;
      const source = await this.readCatalog();
      await this.catalog.compare(source, comparison);
      listCatalogFeatures(source, comparison.notImported);
      if (comparison.differences.count === 0 || attempt === maxCatalogComparisons) break;
      await this.catalog.sync(source);
    }
    if (this.hasCatalog) await listOtherFeatures(this.consul, comparison.notImported);
    await this.keys.compare(await this.readKeys(), comparison);
    for (const reason of this.incomplete.values()) comparison.incomplete.add(reason);
    return comparison;
  }

  private async readKeys(blocking?: Blocking): Promise<SourceKeys & { readonly index: number }> {
    const { items, index, filtered } = await readKeys(this.consul, this.options.prefix, blocking);
    return { items, index, isComplete: await this.isComplete('keys', filtered) };
  }

  private async readCatalog(): Promise<SourceCatalog> {
    const catalog = await readCatalog(this.consul);
    return { ...catalog, isComplete: await this.isComplete('catalog', catalog.filtered) };
  }

  private async isComplete(kind: 'keys' | 'catalog', filtered: boolean): Promise<boolean> {
    const reason = await incompleteReason(this.consul, filtered);
    if (reason === undefined) this.incomplete.delete(kind);
    else this.incomplete.set(kind, reason);
    return reason === undefined;
  }

  /** A string that changes whenever the import state changes. */
  private get stateVersion(): string {
    const { keys, nodes, services } = this.state;
    return JSON.stringify([this.copied, keys.size, nodes.size, services.size]);
  }

  private async save(): Promise<void> {
    if (this.stateVersion === this.savedVersion) return;
    this.savedVersion = this.stateVersion;
    const { file } = this.state;
    await this.state.save((reason) =>
      this.warnOnce(
        `cannot write ${file} (${reason}), so a later run will not delete anything: specify another file with --state`,
      ),
    );
  }

  private warnOnce(message: string): void {
    if (!this.warnings.has(message)) this.terminal.writeError(escapeControls(message));
    this.warnings.add(message);
  }
}

function changesOf({ puts, deletes }: Copied): number {
  return puts + deletes;
}
