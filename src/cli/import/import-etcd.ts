/** `quorate import --from-etcd`. */
import { createHash } from 'node:crypto';
import { parseEndpoint, wantTls } from '../../client/endpoint-list.js';
import { connect } from '../../client/index.js';
import { readPem } from '../../client/tls.js';
import type { Format } from '../call.js';
import { answer, type CallSettings, type Servers } from '../call.js';
import { CommandError, CommandExit } from '../exit-codes.js';
import { escapeControls } from '../table.js';
import type { Terminal } from '../terminal.js';
import { type Check, check } from './check.js';
import { type Copied, type CopyParties, copy } from './copy.js';
import { type EtcdLoginOptions, etcdCredentials } from './etcd-credentials.js';
import { EtcdServer, Refused } from './etcd-server.js';
import { follow } from './follow.js';
import { ImportState } from './import-state.js';
import { rangeOf, shown } from './key-range.js';
import { Leases } from './leases.js';
import { countKeys } from './pages.js';
import { ProgressBar } from './progress.js';
import { type ImportedUsers, UsersImport } from './users.js';

export interface EtcdOptions extends EtcdLoginOptions {
  readonly users?: boolean;
  readonly fromEtcd: readonly string[];
  readonly prefix: string;
  readonly follow?: boolean;
  readonly state?: string;
  readonly etcdCacert?: string;
  readonly etcdCert?: string;
  readonly etcdKey?: string;
}

const reservedRoot = '/quorate/';
/** An etcd that compacts all the time could make it begin for ever. */
const mostChecks = 5;

function etcdServers({ fromEtcd, etcdCacert, etcdCert, etcdKey }: EtcdOptions): Servers {
  const file = (name: string | undefined, option: string) => (name === undefined ? undefined : readPem(name, option));
  const tls = {
    ca: file(etcdCacert, '--etcd-cacert'),
    cert: file(etcdCert, '--etcd-cert'),
    key: file(etcdKey, '--etcd-key'),
  };
  return { endpoints: fromEtcd.map(parseEndpoint), tls: wantTls(fromEtcd) || tls.ca || tls.cert ? tls : undefined };
}

export async function importEtcd(options: EtcdOptions, settings: CallSettings, terminal: Terminal): Promise<void> {
  if (options.prefix.startsWith(reservedRoot))
    throw new CommandError(
      `keys under ${reservedRoot} are the cluster's own and cannot be imported; publish them with "quorate config put"`,
      CommandExit.USAGE,
    );
  const source = { ...etcdServers(options), ...(await etcdCredentials(options, terminal)) };
  const etcd = new EtcdServer('the etcd', source, settings.timeoutMs, '--etcd-user');
  const cluster = new EtcdServer('the cluster', settings, settings.timeoutMs);
  const client = connect(settings);
  const leasesEnd = new AbortController();
  try {
    const range = rangeOf(options.prefix);
    const [{ clusterId: from }, { clusterId: to }] = [await countKeys(etcd, range), await countKeys(cluster, range)];
    if (from === to) throw new CommandError('both sides are the same cluster', CommandExit.USAGE);
    const parties = { etcd: hex(from), cluster: hex(to), prefix: options.prefix };
    const state = await ImportState.open(options.state ?? stateFile(parties.etcd, options.prefix), parties);
    const keepAlive = options.follow === true;
    const leases = new Leases(etcd, cluster, state, keepAlive);
    if (keepAlive) void leases.keepUp(leasesEnd.signal);
    await new Import({ etcd, cluster, client, range, state, leases }, options, settings.format, terminal).run();
  } catch (error) {
    throw error instanceof Refused ? new CommandError(error.message) : error;
  } finally {
    leasesEnd.abort();
    etcd.close();
    cluster.close();
    await client.close();
  }
}

function hex(id: string): string {
  return BigInt(id).toString(16);
}

function stateFile(etcd: string, prefix: string): string {
  const part = prefix === '' ? '' : `-${createHash('sha256').update(prefix).digest('hex').slice(0, 8)}`;
  return `quorate-import-${etcd}${part}.json`;
}

class Import {
  private readonly copied: Copied = { puts: 0, deletes: 0, deletionsUnknown: false };
  private readonly bar: ProgressBar;
  private readonly interrupted: AbortSignal;
  private skipped = 0;
  private auth: ImportedUsers | undefined;

  constructor(
    private readonly parties: CopyParties,
    private readonly options: EtcdOptions,
    private readonly format: Format,
    private readonly terminal: Terminal,
  ) {
    this.bar = new ProgressBar(terminal, format !== undefined);
    this.interrupted = terminal.interrupted();
  }

  async run(): Promise<void> {
    await this.countSkipped();
    await this.copy();
    if (this.options.users && this.options.prefix === '') await this.copyUsers();
    if (this.options.follow) await this.follow();
    this.report(await this.check());
  }

  private async countSkipped(): Promise<void> {
    if (!reservedRoot.startsWith(this.options.prefix)) return;
    this.skipped = (await countKeys(this.parties.etcd, rangeOf(reservedRoot))).count;
    if (this.skipped > 0)
      this.bar.line(`left out: ${this.skipped} keys under ${reservedRoot}, which are for the cluster's own`);
  }

  private async copy(signal = this.interrupted): Promise<void> {
    const { bar } = this;
    let total = 0;
    try {
      await copy(
        this.parties,
        this.copied,
        {
          onBegin(keys, revision, since) {
            total = since === '0' ? keys : 0;
            bar.line(
              since === '0'
                ? `copying ${keys} keys of the etcd's revision ${revision}`
                : `copying what changed at the etcd from revision ${since} to ${revision}`,
            );
          },
          onKeys: (done) => bar.show(done, total),
        },
        signal,
      );
    } catch (error) {
      if (!signal.aborted) throw error;
      throw new CommandError(
        `interrupted after ${this.copied.puts} keys; the same command goes on from there (${this.parties.state.file})`,
      );
    } finally {
      bar.clear();
    }
  }

  /** Told at once: passwords are to be set while the import follows. */
  private async copyUsers(): Promise<void> {
    const { etcd, client } = this.parties;
    this.auth = await new UsersImport(etcd, client.auth, this.interrupted).run();
    const { users, roles, notes } = this.auth;
    if (users.length + roles.length > 0) this.bar.line(`added: ${users.length} users, ${roles.length} roles`);
    for (const note of notes) this.terminal.complain(escapeControls(note));
  }

  private async follow(): Promise<void> {
    const { bar, terminal } = this;
    let changes = 0;
    let result: 'compacted' | 'stopped';
    bar.line('following the etcd; Ctrl-C ends it');
    do {
      result = await follow(
        this.parties,
        this.copied,
        {
          onTrouble: (sentence) => terminal.complain(`${escapeControls(sentence)}; trying on`),
          onRecovered: () => terminal.complain('following again'),
          onChanges: (some, revision) => {
            changes += some;
            bar.status(`${changes} changes copied, up to the etcd's revision ${revision}`);
          },
        },
        this.interrupted,
      );
      bar.clear();
      if (result === 'compacted') await this.copy();
    } while (result === 'compacted');
  }

  /** Copies again as long as the etcd compacts away what is compared. */
  private async check(): Promise<Check> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await check(this.parties);
      } catch (error) {
        if (!(error instanceof Refused && error.compacted) || attempt === mostChecks) throw error;
        await this.copy(new AbortController().signal);
      }
    }
  }

  private report(result: Check): void {
    const { copied, skipped, format, terminal } = this;
    const { file, leases } = this.parties.state;
    const same = result.missing === 0 && result.different === 0;
    const { examples, ...counts } = result;
    const names = examples.map(shown);
    const { renamed, granted } = this.parties.leases;
    const document = {
      same,
      ...copied,
      leases: granted,
      leasesRenamed: renamed,
      skipped,
      ...counts,
      examples: names,
      state: file,
      auth: this.auth,
    };
    answer(terminal, format, document, () => {
      const lines = [`copied: ${copied.puts} keys, ${granted} leases; deleted: ${copied.deletes} keys`];
      if (renamed > 0) lines.push(`${renamed} leases have another id than at the etcd, because theirs was taken`);
      if (result.ended > 0) lines.push(`not compared: ${result.ended} keys whose lease has ended meanwhile`);
      if (result.others > 0) lines.push(this.othersLine(result.others));
      const { etcd, cluster } = result;
      if (same)
        lines.push(
          `checked: ${etcd.keys} keys are equal (etcd revision ${etcd.revision}, cluster revision ${cluster.revision}, sha256 ${etcd.sha256})`,
        );
      lines.push(
        `what changes at the etcd from now on is copied by the same command (it has noted how far it came in ${file})`,
      );
      return lines.join('\n');
    });
    if (leases.size > 0 && !same) terminal.complain('leases that end during the import take their keys along');
    if (same) return;
    throw new CommandError(
      `the sides differ: of ${result.etcd.keys} keys the cluster lacks ${result.missing} and has ${result.different} with another value or lease (${names.join(', ')}${result.missing + result.different > names.length ? ', …' : ''}): somebody else may have written them; remove ${file} and run the command again to copy everything anew`,
    );
  }

  private othersLine(others: number): string {
    const why = this.copied.deletionsUnknown
      ? ': the etcd had compacted what the last run ended with, so some may have been deleted there since'
      : '';
    return `left alone: ${others} keys that are only in the cluster${why}`;
  }
}
