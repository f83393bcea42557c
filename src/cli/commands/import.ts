import type { Command } from 'commander';
import { callCommand, callSettings } from '../call.js';
import { CommandError, CommandExit } from '../exit-codes.js';
import { type ArchiveOptions, withArchiveOptions, zipOf } from '../import/archive/options.js';
import { checkNotConsulExport } from '../import/consul/export-hint.js';
import type { ConsulOptions } from '../import/consul/import-consul.js';
import { type ConsulFlags, consulServers, withConsulOptions } from '../import/consul/options.js';
import { checkImportFlags } from '../import/flags.js';
import { type EtcdOptions, importEtcd } from '../import/import-etcd.js';
import { importZooKeeper, type ZooKeeperOptions } from '../import/zookeeper/import-zookeeper.js';
import { importLines } from '../lines/import-lines.js';
import { withConnection } from '../member-views.js';
import { endpoints, filePath } from '../parse.js';
import { tellCluster, withClient } from '../session.js';
import type { Terminal } from '../terminal.js';
import { encodingOption } from '../to-utf8.js';

interface ImportOptions extends Partial<EtcdOptions>, ArchiveOptions, ZooKeeperOptions, ConsulFlags {}

const reservedRoot = '/quorate/';

export function importCommand(terminal: Terminal): Command {
  const command = callCommand(
    'import',
    'copy what a running etcd, Consul or ZooKeeper has; or write an export of Quorate, Consul, Apollo or Nacos',
  )
    .argument('[file]', 'lines that "quorate export" printed; - reads standard input', filePath)
    .option('--from-etcd <endpoints>', 'client addresses of the etcd: host:port,host:port', endpoints)
    .option('--etcd-cacert <file>', 'certificate of the CA of the etcd', filePath)
    .option('--etcd-cert <file>', 'own certificate for the etcd, where it asks for one', filePath)
    .option('--etcd-key <file>', 'its key', filePath)
    .option('--etcd-user <name>', 'log in to the etcd as this user; the password is asked for, or is ETCDCTL_PASSWORD')
    .option('--etcd-password-file <file>', 'file with its password', filePath)
    .option('--no-users', 'leave out the users and roles of the etcd, as --prefix does')
    .option('--from-zookeeper <endpoints>', 'client addresses of a ZooKeeper: host:port,host:port', endpoints)
    .option('--zookeeper-auth-file <file>', 'file with name:password, for nodes that ACLs protect there', filePath)
    .option('--prefix <prefix>', 'copy only keys that begin with this')
    .option('--follow', 'then copy every change until Ctrl-C, and keep leases alive that live at the etcd')
    .option(
      '--state <file>',
      'where it notes how far it came (default: quorate-import-ID.json, by the id of the etcd)',
      filePath,
    )
    .option('--keep-extra', 'from etcd, Consul or ZooKeeper: accept entries that only the cluster has, and keep them')
    .option('--author <name>', 'of a file: who publishes its documents (default: the user)')
    .option('--comment <text>', 'of a file: why')
    .addOption(encodingOption('a file, or the entries of a zip that are not UTF-8,'));
  return withArchiveOptions(withConsulOptions(command))
    .addHelpText(
      'after',
      `
From a file: writes its lines in order, each exactly once (also {"key":"a","delete":true}). What the cluster refuses is told, and
the rest goes on. --author and --comment are for the history of documents.

From an etcd: copies to the cluster of --endpoints. Keys keep their values and leases; revisions and versions are the cluster's own. A lease
keeps its id, unless the cluster has one of that id. Without --follow it gets its remaining time, with --follow its full TTL. The import
keeps it alive while the etcd has it.

A run that was interrupted goes on where it was; a later run copies what changed and deletes its own copies of deleted keys. It ends by
comparing both sides, and exits with 0 only if they are equal. Keys under ${reservedRoot} are the cluster's own and are left out.

Users and roles that the cluster lacks are added, without passwords; those that it has are left alone. Users are never turned on.

From Consul: copies keys with their flags, and nodes, services and the status of their checks, and lists what it cannot import. A copy of a
service is replaced when its program registers here. A later run deletes what Consul has deleted, if the import wrote it. The exit code is 0
only if both sides are equal and Consul's ACLs hide nothing. The token is read from CONSUL_HTTP_TOKEN or CONSUL_HTTP_TOKEN_FILE.

From a ZooKeeper: copies nodes with their ACLs, versions, times and sequence counters; ephemeral nodes stay where they are. --prefix names a
node to begin with. Stop its clients first: it is not followed.

From Apollo or Nacos: shows what would change, then publishes up to 128 documents a revision. Documents are named ENV/APP/[CLUSTER/]NAMESPACE
or NAMESPACE/[GROUP/]DATA-ID; --rename, --skip and --secret may be repeated, and patterns mean the names after --rename.

Examples:
  quorate import everything.jsonl
  quorate import --from-etcd 10.0.0.1:2379,10.0.0.2:2379
  quorate import --from-etcd 10.0.0.1:2379 --prefix /service/ --follow
  quorate import --from-consul 127.0.0.1:8500 --follow
  quorate import --from-consul-export kv.json
  quorate import --from-zookeeper 10.0.0.1:2181 --prefix /solr
  quorate import --from-apollo export.zip --rename '^pro/=prod/' --dry-run
  quorate import --from-nacos export.zip --namespace prod --secret '*/datasource*'`,
    )
    .action(async (file: string | undefined, options: ImportOptions, self: Command) => {
      checkImportFlags(self, terminal);
      const zip = zipOf(file ?? options.fromConsulExport, options);
      if (zip !== undefined) {
        await checkNotConsulExport(zip);
        const { importArchive } = await import('../import/archive/import-archive.js');
        return withClient(self, terminal, (session) => importArchive(zip, options, session, terminal));
      }
      if (file !== undefined) return importFile(file, options, self, terminal);
      const settings = callSettings(self, terminal);
      if (terminal.interactive) await withConnection(settings, (client) => tellCluster(client, settings, terminal));
      if (options.fromZookeeper) return importZooKeeper(options, settings, terminal);
      if (options.fromConsulExport !== undefined) {
        const { importConsulExport } = await import('../import/consul/export-file.js');
        const { fromConsulExport, encoding, keepExtra = false } = options;
        const source = { file: fromConsulExport, encoding, prefix: consulPrefix(options), keepExtra };
        return importConsulExport(source, settings, terminal);
      }
      const { fromEtcd, prefix = '' } = options;
      if (fromEtcd) return importEtcd({ ...options, fromEtcd, prefix }, settings, terminal);
      const { importConsul } = await import('../import/consul/import-consul.js');
      return importConsul(ofConsul(options, terminal), settings, terminal);
    });
}

function ofConsul(options: ImportOptions, terminal: Terminal): ConsulOptions {
  const { follow = false, state, keepExtra } = options;
  return {
    servers: consulServers(options, terminal.environment),
    prefix: consulPrefix(options),
    follow,
    state,
    keepExtra,
  };
}

function consulPrefix({ prefix = '' }: ImportOptions): string {
  if (!prefix.startsWith('/')) return prefix;
  throw new CommandError(`Consul's keys do not begin with "/": leave it out of --prefix`, CommandExit.USAGE);
}

function importFile(file: string, options: ImportOptions, self: Command, terminal: Terminal): Promise<void> {
  const { author, comment = '' } = options;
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
