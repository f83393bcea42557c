/** Validates the flags for each kind of import. Silently ignoring a flag would mislead the operator. */
import type { Command } from 'commander';
import { usage } from '../../terminal/exit-codes.js';

const file = 'a file';
const etcd = '--from-etcd';
const consul = '--from-consul';
const consulExport = '--from-consul-export';
const zooKeeper = '--from-zookeeper';
const apollo = '--from-apollo';
const nacos = '--from-nacos';
const archives = [apollo, nacos];
const sources = [file, etcd, consul, consulExport, zooKeeper, ...archives];

const sourcesByFlag: Readonly<Record<string, readonly string[]>> = {
  '--prefix': [etcd, consul, consulExport, zooKeeper],
  '--keep-extra': [etcd, consul, consulExport, zooKeeper],
  '--follow': [etcd, consul],
  '--state': [etcd, consul],
  '--etcd-cacert': [etcd],
  '--etcd-cert': [etcd],
  '--etcd-key': [etcd],
  '--etcd-user': [etcd],
  '--etcd-password-file': [etcd],
  '--no-users': [etcd],
  '--consul-cacert': [consul],
  '--consul-cert': [consul],
  '--consul-key': [consul],
  '--zookeeper-auth-file': [zooKeeper],
  '--zookeeper-sasl-file': [zooKeeper],
  '--new-zxids': [zooKeeper],
  '--author': [file, ...archives],
  '--comment': [file, ...archives],
  '--encoding': [file, consulExport, ...archives],
  '--namespace': [nacos],
  '--rename': archives,
  '--skip': archives,
  '--secret': archives,
  '--no-secret': archives,
  '--force': [file, consulExport, ...archives],
  '--accept-incomplete': archives,
  '--dry-run': archives,
  '--yes': archives,
};

/** @throws CommandError unless the command line names exactly one source, and only flags that apply to it */
export function checkImportFlags(command: Command): void {
  const given = command.options
    .filter((option) => command.getOptionValueSource(option.attributeName()) === 'cli')
    // --secret and --no-secret share one value.
    .filter((option) => option.negate === (command.getOptionValue(option.attributeName()) === false))
    .map(({ long = '' }) => long);
  if (command.args.length > 0) given.push(file);
  const [source, second] = sources.filter((name) => given.includes(name));
  if (source === undefined) throw usage(`specify a source: ${listOf(sources, 'disjunction')}`);
  if (second !== undefined) throw usage(`import either ${source} or ${second}, not both`);
  for (const flag of given) {
    const allowed = sourcesByFlag[flag];
    if (allowed && !allowed.includes(source)) throw usage(`${flag} is only for ${listOf(allowed, 'conjunction')}`);
  }
}

function listOf(names: readonly string[], type: Intl.ListFormatType): string {
  return new Intl.ListFormat('en-GB', { type }).format(names);
}
