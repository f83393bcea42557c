/** The files and environment variables of the program of `quorate run`. */

import { within } from '../../base/async/timers.js';
import { formatDuration } from '../../base/text/duration.js';
import { type BindingScope, type Documents, scopeName } from '../../client/binding/document-tree.js';
import type { ProcessExit } from '../../client/config/exit.js';
import type { Connection } from '../../client/connection/connection.js';
import { CommandError } from '../../terminal/exit-codes.js';
import { SyncDirectory } from '../sync/directory.js';
import { runHook } from '../sync/hook.js';
import { hookOf } from '../sync/hook-options.js';
import { referencesOf } from '../sync/secret-files.js';
import { type Change, Sync, type SyncEvent } from '../sync/sync.js';
import { type ConfigurationOptions, restartsOnChange } from './configuration-options.js';
import type { Reloader } from './reloader.js';
import { aborted } from './signals.js';
import { variableScope, variablesOf } from './variables.js';

/** How long to wait for the cluster before starting from the last good files. */
const connectMs = 3_000;

export class Configuration {
  /** Undefined until the program has been started. */
  reloader: Reloader | undefined;
  private readonly syncs: Sync[] = [];
  private directory: SyncDirectory | undefined;
  private env: { readonly scope: BindingScope; readonly sync: Sync; readonly isShared: boolean } | undefined;

  constructor(
    private readonly connection: Connection,
    private readonly options: ConfigurationOptions,
    private readonly programArguments: readonly string[],
    private readonly environment: NodeJS.ProcessEnv,
    private readonly report: (event: SyncEvent | 'waiting', message: string) => void,
  ) {}

  /**
   * Waits until the program has configuration to start with, or `stop` is aborted.
   * @throws if access is denied or the timeout expires first
   */
  async load(stop: AbortSignal, timeoutMs: number | undefined): Promise<void> {
    await this.createSyncs();
    for (const sync of this.syncs) await sync.start();
    const loaded = Promise.race([Promise.all(this.syncs.map((sync) => this.loaded(sync))), aborted(stop)]);
    const isInTime = await within(loaded, timeoutMs ?? Number.POSITIVE_INFINITY, { ref: false });
    if (!isInTime && !this.syncs.every(({ documents }) => documents))
      throw new CommandError(
        `no valid configuration after ${formatDuration(timeoutMs ?? 0)}; the program was not started`,
      );
    // Without restarts, later changes would never reach the program, so they must not be reported as applied.
    if (this.options.job !== undefined) await Promise.all(this.syncs.map((sync) => sync.pin()));
    else if (!restartsOnChange(this.options) && this.env && !this.env.isShared) await this.env.sync.close();
  }

  variables(): Record<string, string> {
    const { env } = this;
    const warn = (message: string) => this.report('trouble', `warning: ${message}`);
    return env ? variablesOf(env.sync.documents?.values() ?? [], env.scope, this.options, warn) : {};
  }

  async stopFollowing(exit?: ProcessExit): Promise<void> {
    await Promise.all(this.syncs.map((sync) => sync.close(exit)));
  }

  async close(): Promise<void> {
    await this.stopFollowing();
    await this.directory?.unlock();
  }

  private async createSyncs(): Promise<void> {
    const { options, connection, report } = this;
    const common = {
      connectMs,
      report,
      ...referencesOf(options, this.environment),
      reload: this.reload.bind(this),
      coordinate: (change: Change, activate: () => Promise<void>) =>
        restartsOnChange(options) && this.reloader ? this.reloader.inTurn(change, activate) : activate(),
    };
    const scope = options.env && variableScope(options.env, options);
    const validate = scope && ((documents: Documents) => variablesOf(documents.values(), scope, options));
    if (options.sync && options.syncDir !== undefined) {
      const files = { namespace: options.sync.namespace, prefix: options.sync.key };
      const permissions = { mode: options.syncMode, secretMode: options.syncSecretMode, owner: options.syncOwner };
      const directory = await SyncDirectory.open(
        options.syncDir,
        files,
        (text) => report('trouble', text),
        permissions,
        [options.syncCheck, options.reload, ...this.programArguments],
      );
      this.directory = directory;
      const check = hookOf('check', options.syncCheck, options.syncCheckTimeout, this.environment);
      // Variables from the synced prefix share its watch, so they change with the files and survive an outage.
      const isShared = scope && scopeName(scope).startsWith(scopeName(files));
      const sync = new Sync(connection, { ...common, scope: files, directory, check, ...(isShared && { validate }) });
      this.syncs.push(sync);
      if (isShared) this.env = { scope, sync, isShared };
    }
    if (!scope || this.env) return;
    this.env = { scope, sync: new Sync(connection, { ...common, scope, validate }), isShared: false };
    this.syncs.push(this.env.sync);
  }

  private async loaded(sync: Sync): Promise<void> {
    void sync.failed.then(({ message }) => {
      if (sync.documents) this.report('trouble', `no longer following the configuration: ${message}`);
    });
    await Promise.race([sync.firstResult, sync.failed]);
    if (sync.documents) return;
    this.report('waiting', 'not started yet: waiting for valid configuration');
    const error = await Promise.race([sync.usable, sync.failed]);
    if (error) throw error;
  }

  private async reload(documents: Documents, restoring: boolean): Promise<void> {
    const { reloader, options, directory } = this;
    if (!reloader) return;
    if (restartsOnChange(options)) return reloader.restart(restoring);
    const hook = hookOf('reload', options.reload, options.reloadTimeout, this.environment);
    if (!hook && !options.reloadSignal) return;
    await reloader.started();
    if (options.reloadSignal) reloader.program.signal(options.reloadSignal);
    else if (hook && directory) await runHook(hook, directory.path, documents);
  }
}
