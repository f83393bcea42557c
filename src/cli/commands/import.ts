import type { Command } from 'commander';
import { type ArchiveOptions, withArchiveOptions, zipOf } from '../../programs/import/archive/options.js';
import { checkNotConsulExport } from '../../programs/import/consul/export-hint.js';
import type { ConsulOptions } from '../../programs/import/consul/import-consul.js';
import { type ConsulFlags, consulServers, withConsulOptions } from '../../programs/import/consul/options.js';
import { checkImportFlags } from '../../programs/import/flags.js';
import { type EtcdOptions, importEtcd } from '../../programs/import/import-etcd.js';
import { importZooKeeper, type ZooKeeperOptions } from '../../programs/import/zookeeper/import-zookeeper.js';
import { callCommand, callSettings } from '../../terminal/call.js';
import { withConnection } from '../../terminal/connect/member-views.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { encodingOption } from '../../terminal/files/encoding-option.js';
import { endpointsOf, filePath } from '../../terminal/parse.js';
import { announceCluster, withClient } from '../../terminal/session.js';
import type { Terminal } from '../../terminal/terminal.js';
import { importLines } from '../lines/import-lines.js';
import { commitFor } from './config/change-options.js';

interface ImportOptions extends Partial<EtcdOptions>, ArchiveOptions, ZooKeeperOptions, ConsulFlags {}

const reservedRoot = '/quorate/';

export function importCommand(terminal: Terminal): Command {
  const command = callCommand(
    'import',
    'migrate data from a running etcd, Consul or ZooKeeper, or import a Quorate, Consul, Apollo or Nacos export',
  )
    .argument('[file]', 'output of "quorate export", or - for standard input', filePath)
    .option('--from-etcd <endpoints>', 'import from the etcd at these client addresses: host:port,host:port', (text) =>
      endpointsOf(text, 2379),
    )
    .option('--etcd-cacert <file>', 'CA certificate for verifying etcd', filePath)
    .option('--etcd-cert <file>', 'client certificate for etcd', filePath)
    .option('--etcd-key <file>', 'private key of the etcd client certificate', filePath)
    .option(
      '--etcd-user <name>',
      'authenticate to etcd as this user; uses ETCDCTL_PASSWORD or prompts for the password',
    )
    .option('--etcd-password-file <file>', "read the etcd user's password from a file", filePath)
    .option('--no-users', 'do not import etcd users and roles (implied by --prefix)')
    .option(
      '--from-zookeeper <endpoints>',
      'import from the ZooKeeper at these client addresses: host:port,host:port',
      (text) => endpointsOf(text, 2181),
    )
    .option(
      '--zookeeper-auth-file <file>',
      'file containing name:password, for reading znodes protected by ACLs',
      filePath,
    )
    .option('--zookeeper-sasl-file <file>', 'file containing name:password, for a SASL DIGEST-MD5 login', filePath)
    .option('--new-zxids', "from ZooKeeper: renumber the znodes, and do not raise the cluster's revision")
    .option('--prefix <prefix>', 'import only keys with this prefix')
    .option('--follow', 'keep replicating changes until Ctrl-C, and keep leases alive while they exist in etcd')
    .option(
      '--state <file>',
      'progress file for resuming the import (default: quorate-import-ID.json, with the etcd cluster ID)',
      filePath,
    )
    .option(
      '--keep-extra',
      'from etcd, Consul or ZooKeeper: keep and accept entries that exist only in the destination cluster',
    )
    .option('--author <name>', 'from a file: author to record in the document history (default: the current user)')
    .option('--comment <text>', 'from a file: comment to record in the document history')
    .addOption(encodingOption('the file, or zip entries that are not UTF-8,'));
  return withArchiveOptions(withConsulOptions(command))
    .addHelpText(
      'after',
      `
From a file: applies the lines in order, each exactly once. {"key":"a","delete":true} deletes a key. If the
cluster has a different value for a key or document, nothing is written and the exit code is 4, unless you add
--force. Rejected lines are reported, and the import continues.

From etcd: copies into the cluster at --endpoints. Keys keep their values and leases, but get new revisions and
versions. A lease keeps its ID unless that ID is already in use. It gets its remaining time without --follow,
and its full TTL with --follow. The import keeps a lease alive while it exists in etcd.
An interrupted run resumes where it stopped. A later run copies what changed and deletes its own copies of
deleted keys. Each run ends by comparing the cluster with etcd, and exits with 0 only if they match.
Keys under ${reservedRoot} are reserved and are skipped.
Missing users and roles are created without passwords; existing ones are not changed. The import never enables
authentication.

From Consul: copies keys with their flags, nodes, services and health check status, and lists what it cannot
import. A copied service is replaced when its application registers with Quorate. A later run deletes imported
entries that were deleted in Consul. The exit code is 0 only if the cluster matches Consul and Consul's ACLs
hide nothing. The token is read from CONSUL_HTTP_TOKEN or CONSUL_HTTP_TOKEN_FILE.

From ZooKeeper: copies znodes with their ACLs, versions, timestamps, zxids and sequence counters, except
ephemeral nodes. The cluster's revision jumps above ZooKeeper's zxids, so that fencing tokens keep increasing.
--prefix selects a subtree. Stop ZooKeeper's clients first, because later changes are not replicated.

From Apollo or Nacos: shows what would change, then publishes up to 128 documents per revision. Documents are
named ENV/APP/[CLUSTER/]NAMESPACE or NAMESPACE/[GROUP/]DATA-ID. --rename, --skip and --secret are repeatable,
and patterns match the names after --rename. An incomplete export is rejected with exit code 4.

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
      checkImportFlags(self);
      const zip = zipOf(file ?? options.fromConsulExport, options);
      if (zip !== undefined) {
        await checkNotConsulExport(zip);
        const { importArchive } = await import('../../programs/import/archive/import-archive.js');
        return withClient(self, terminal, (session) => importArchive(zip, options, session, terminal));
      }
      if (file !== undefined) return importFile(file, options, self, terminal);
      const settings = callSettings(self, terminal);
      if (terminal.interactive) await withConnection(settings, (client) => announceCluster(client, settings, terminal));
      if (options.fromZookeeper) return importZooKeeper(options, settings, terminal);
      if (options.fromConsulExport !== undefined) {
        const { importConsulExport } = await import('../../programs/import/consul/export-file.js');
        const { fromConsulExport, encoding, keepExtra = false, force = false } = options;
        const source = { file: fromConsulExport, encoding, prefix: consulPrefix(options), keepExtra, force };
        return importConsulExport(source, settings, terminal);
      }
      const { fromEtcd, prefix = '' } = options;
      if (fromEtcd) return importEtcd({ ...options, fromEtcd, prefix }, settings, terminal);
      const { importConsul } = await import('../../programs/import/consul/import-consul.js');
      return importConsul(consulOptions(options, terminal), settings, terminal);
    });
}

function consulOptions(options: ImportOptions, terminal: Terminal): ConsulOptions {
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
  throw new CommandError('Consul keys do not start with "/": remove it from --prefix', CommandExit.USAGE);
}

function importFile(file: string, options: ImportOptions, self: Command, terminal: Terminal): Promise<void> {
  const { author, comment = '' } = options;
  return withClient(self, terminal, async (session) => {
    await session.announceCluster();
    const commit = await commitFor(file === '-' ? undefined : file, {}, terminal);
    await importLines(
      session,
      { file, encoding: options.encoding, force: options.force },
      { author: author ?? (await session.currentUser()), comment, commit },
      callSettings(self, terminal),
      terminal,
    );
  });
}
