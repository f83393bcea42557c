import { createHash } from 'node:crypto';
import type { Command } from 'commander';
import { parseEndpoint, wantTls } from '../../client/endpoint-list.js';
import { connect } from '../../client/index.js';
import { readPem } from '../../client/tls.js';
import type { Format } from '../call.js';
import { answer, type CallSettings, callCommand, callSettings, type Servers } from '../call.js';
import { CommandError, CommandExit } from '../exit-codes.js';
import { type ArchiveOptions, withArchiveOptions, zipOf } from '../import/archive/options.js';
import { type Check, check } from '../import/check.js';
import { type ConsulOptions, importConsul } from '../import/consul/import-consul.js';
import { type Copied, type CopyParties, copy } from '../import/copy.js';
import { type EtcdLoginOptions, etcdCredentials } from '../import/etcd-credentials.js';
import { EtcdServer, Refused } from '../import/etcd-server.js';
import { follow } from '../import/follow.js';
import { ImportState } from '../import/import-state.js';
import { rangeOf, shown } from '../import/key-range.js';
import { Leases } from '../import/leases.js';
import { countKeys } from '../import/pages.js';
import { ProgressBar } from '../import/progress.js';
import { type ImportedUsers, UsersImport } from '../import/users.js';
import { importZooKeeper, type ZooKeeperOptions } from '../import/zookeeper/import-zookeeper.js';
import { importLines } from '../lines/import-lines.js';
import { withConnection } from '../member-views.js';
import { endpoints, filePath } from '../parse.js';
import { tellCluster, withClient } from '../session.js';
import { escapeControls } from '../table.js';
import type { Terminal } from '../terminal.js';
import { encodingOption } from '../to-utf8.js';

interface EtcdOptions extends EtcdLoginOptions {
  readonly users?: boolean;
  readonly fromEtcd: readonly string[];
  readonly prefix: string;
  readonly follow?: boolean;
  readonly state?: string;
  readonly etcdCacert?: string;
  readonly etcdCert?: string;
  readonly etcdKey?: string;
}
interface ImportOptions extends Partial<EtcdOptions>, ArchiveOptions, ZooKeeperOptions {
  readonly fromConsul?: readonly string[];
}

const reservedRoot = '/quorate/';
/** An etcd that compacts all the time could make it begin for ever. */
const mostChecks = 5;

export function importCommand(terminal: Terminal): Command {
  const command = callCommand(
    'import',
    'copy what a running etcd, Consul or ZooKeeper has; or write an export of Quorate, Apollo or Nacos',
  )
    .argument('[file]', 'lines that "quorate export" printed; - reads standard input', filePath)
    .option('--from-etcd <endpoints>', 'client addresses of the etcd: host:port,host:port', endpoints)
    .option('--etcd-cacert <file>', 'certificate of the CA of the etcd', filePath)
    .option('--etcd-cert <file>', 'own certificate for the etcd, where it asks for one', filePath)
    .option('--etcd-key <file>', 'its key', filePath)
    .option('--etcd-user <name>', 'log in to the etcd as this user; the password is asked for, or is ETCDCTL_PASSWORD')
    .option('--etcd-password-file <file>', 'file with its password', filePath)
    .option('--no-users', 'leave out the users and roles of the etcd, as --prefix does')
    .option('--from-consul <endpoints>', 'addresses of the HTTP API of a Consul: host:port,host:port', endpoints)
    .option('--from-zookeeper <endpoints>', 'client addresses of a ZooKeeper: host:port,host:port', endpoints)
    .option('--zookeeper-auth-file <file>', 'file with name:password, for nodes that ACLs protect there', filePath)
    .option('--prefix <prefix>', 'copy only keys that begin with this')
    .option('--follow', 'then copy every change until Ctrl-C, and keep leases alive that live at the etcd')
    .option(
      '--state <file>',
      'where it notes how far it came (default: quorate-import-ID.json, by the id of the etcd)',
      filePath,
    )
    .option('--author <name>', 'of a file: who publishes its documents (default: the user)')
    .option('--comment <text>', 'of a file: why')
    .addOption(encodingOption('a file, or the entries of a zip that are not UTF-8,'));
  return withArchiveOptions(command)
    .addHelpText(
      'after',
      `
From a file: writes its lines in order, each exactly once (also {"key":"a","delete":true}). What the cluster refuses is told, and
the rest goes on. --author and --comment are for the history of documents.

From an etcd: copies to the cluster of --endpoints. Keys keep their values and leases; revisions and versions are the cluster's own. A lease
keeps its id, unless the cluster has one of that id. Without --follow it gets the time that it has left; with --follow it gets its whole
TTL, and lasts as long as it does at the etcd and then one TTL after the end of the import.

A run that was interrupted goes on where it was; a later run copies what changed and deletes what was deleted at the etcd. At the end
both sides are compared. Keys under ${reservedRoot} are the cluster's own and are left out.

Users and roles that the cluster lacks are added, without passwords; those that it has are left alone. Users are never turned on.

From a Consul: copies keys with their flags, and services with their nodes and checks; sessions and locks stay where they are. Services that
come this way are as Consul says, until their programs register here. A token is taken from CONSUL_HTTP_TOKEN.

From a ZooKeeper: copies nodes with their ACLs, versions, times and sequence counters; ephemeral nodes stay where they are. --prefix names a
node to begin with. Stop its clients first: it is not followed.

From Apollo or Nacos: shows what would change, then publishes up to 128 documents a revision. Documents are named ENV/APP/[CLUSTER/]NAMESPACE
or NAMESPACE/[GROUP/]DATA-ID; --rename, --skip and --secret may be repeated, and patterns mean the names after --rename.

Examples:
  quorate import everything.jsonl
  quorate import --from-etcd 10.0.0.1:2379,10.0.0.2:2379
  quorate import --from-etcd 10.0.0.1:2379 --prefix /service/ --follow
  quorate import --from-consul 127.0.0.1:8500 --follow
  quorate import --from-zookeeper 10.0.0.1:2181 --prefix /solr
  quorate import --from-apollo export.zip --rename '^pro/=prod/' --dry-run
  quorate import --from-nacos export.zip --namespace prod --secret '*/datasource*'`,
    )
    .action(async (file: string | undefined, options: ImportOptions, self: Command) => {
      const zip = zipOf(file, options);
      checkZooKeeperOptions(file ?? zip, options);
      if (zip !== undefined) {
        const { importArchive } = await import('../import/archive/import-archive.js');
        return withClient(self, terminal, (session) => importArchive(zip, options, session, terminal));
      }
      if (file !== undefined) return importFile(file, options, self, terminal);
      const settings = callSettings(self, terminal);
      if (terminal.interactive) await withConnection(settings, (client) => tellCluster(client, settings, terminal));
      if (options.fromZookeeper) return importZooKeeper(options, settings, terminal);
      return options.fromConsul === undefined
        ? runImport(ofEtcd(options), settings, terminal)
        : importConsul(ofConsul(options, options.fromConsul), settings, terminal);
    });
}

function checkZooKeeperOptions(file: string | undefined, options: ImportOptions): void {
  const { fromZookeeper, zookeeperAuthFile, fromEtcd, fromConsul, follow, state } = options;
  if (!fromZookeeper && zookeeperAuthFile !== undefined)
    throw new CommandError('--zookeeper-auth-file needs --from-zookeeper', CommandExit.USAGE);
  if (fromZookeeper && (file ?? fromEtcd ?? fromConsul ?? follow ?? state) !== undefined)
    throw new CommandError(
      '--from-zookeeper goes with no file, no other source, and neither --follow nor --state',
      CommandExit.USAGE,
    );
}

function ofConsul(
  { prefix = '', follow = false, ...options }: ImportOptions,
  fromConsul: readonly string[],
): ConsulOptions {
  if (options.fromEtcd !== undefined || options.state !== undefined)
    throw new CommandError('--from-etcd and --state are not for the import from a Consul', CommandExit.USAGE);
  const tls = wantTls(fromConsul) ? {} : undefined;
  return { servers: { endpoints: fromConsul.map(parseEndpoint), tls }, prefix, follow };
}

function ofEtcd({ fromEtcd, prefix = '', ...options }: ImportOptions): EtcdOptions {
  if (fromEtcd === undefined)
    throw new CommandError(
      'name a file, an etcd with --from-etcd, a Consul with --from-consul, a ZooKeeper with --from-zookeeper, or a zip with --from-apollo or --from-nacos',
      CommandExit.USAGE,
    );
  return { ...options, fromEtcd, prefix };
}

function etcdServers({ fromEtcd, etcdCacert, etcdCert, etcdKey }: EtcdOptions): Servers {
  const file = (name: string | undefined, option: string) => (name === undefined ? undefined : readPem(name, option));
  const tls = {
    ca: file(etcdCacert, '--etcd-cacert'),
    cert: file(etcdCert, '--etcd-cert'),
    key: file(etcdKey, '--etcd-key'),
  };
  return { endpoints: fromEtcd.map(parseEndpoint), tls: wantTls(fromEtcd) || tls.ca || tls.cert ? tls : undefined };
}

function importFile(file: string, options: ImportOptions, self: Command, terminal: Terminal): Promise<void> {
  const { fromEtcd, fromConsul, prefix, follow: following, state, author, comment = '' } = options;
  if (
    fromEtcd !== undefined ||
    fromConsul !== undefined ||
    prefix !== undefined ||
    following !== undefined ||
    state !== undefined
  )
    throw new CommandError(
      '--from-etcd, --from-consul, --prefix, --follow and --state are not for the import of a file',
      CommandExit.USAGE,
    );
  const { timeoutMs } = callSettings(self, terminal);
  return withClient(self, terminal, async (session) => {
    await session.tellCluster();
    await importLines(
      session,
      { file, encoding: options.encoding },
      { author: author ?? (await session.ownName()), comment },
      timeoutMs,
      terminal,
    );
  });
}

async function runImport(options: EtcdOptions, settings: CallSettings, terminal: Terminal): Promise<void> {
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
