/** `quorate import --from-zookeeper`. */
import { type Key, keyOfText } from '../../../base/ids.js';
import { parseEndpoint, wantTls } from '../../../client/endpoint-list.js';
import { readSecretFile } from '../../../client/secret-file.js';
import { isPath, isSetApart } from '../../../model/znode-path.js';
import { answer, type CallSettings, type Servers } from '../../call.js';
import { asUsage } from '../../credentials.js';
import { CommandError, CommandExit } from '../../exit-codes.js';
import type { Terminal } from '../../terminal.js';
import { ProgressBar } from '../progress.js';
import { TreeCopy } from './tree-copy.js';
import { shownPath, ZooKeeperServer } from './zookeeper-server.js';

const mostExamples = 5;

export interface ZooKeeperOptions {
  readonly fromZookeeper?: readonly string[];
  readonly zookeeperAuthFile?: string;
  readonly prefix?: string;
}

export async function importZooKeeper(
  options: ZooKeeperOptions,
  settings: CallSettings,
  terminal: Terminal,
): Promise<void> {
  const top = keyOfText(options.prefix?.replace(/\/$/, '') || '/');
  if (!isPath(top) || isSetApart(top))
    throw new CommandError('--prefix takes a path such as /solr, outside /zookeeper and /quorate', CommandExit.USAGE);
  const source = new ZooKeeperServer('ZooKeeper', sourceOf(options), settings.timeoutMs);
  const cluster = new ZooKeeperServer('the cluster', settings, settings.timeoutMs);
  const bar = new ProgressBar(terminal, settings.format !== undefined || !terminal.interactive);
  const copy = new TreeCopy(source, cluster, (nodes) => bar.status(`${nodes} nodes copied`));
  try {
    await copy.run(top).finally(() => bar.clear());
    await report(copy, settings, terminal);
  } finally {
    await Promise.all([source.close(), cluster.close()]);
  }
}

function sourceOf({ fromZookeeper = [], zookeeperAuthFile: file }: ZooKeeperOptions): Servers {
  const servers = { endpoints: fromZookeeper.map(parseEndpoint), tls: wantTls(fromZookeeper) ? {} : undefined };
  if (file === undefined) return servers;
  const [, user, password] = /^([^:]+):(.+)$/.exec(asUsage(() => readSecretFile(file).secret)) ?? [];
  if (!user) throw new CommandError(`${file} must hold one line, name:password`, CommandExit.USAGE);
  return { ...servers, user, password };
}

async function report(copy: TreeCopy, { format }: CallSettings, terminal: Terminal): Promise<void> {
  const { differing, others } = await copy.check();
  const { nodes, ephemeral, foreignAcls, unfit } = copy;
  const same = differing.length + unfit.length === 0;
  const document = { same, nodes, ephemeral, others, foreignAcls, differing: differing.length, unfit: unfit.length };
  answer(terminal, format, document, () => {
    const lines = [`copied: ${nodes} nodes`];
    if (ephemeral > 0) lines.push(`left out: ${ephemeral} ephemeral nodes`);
    if (others > 0) lines.push(`left alone: ${others} nodes that are only in the cluster`);
    if (same) lines.push('checked: versions, times and sizes are equal on both sides');
    return lines.join('\n');
  });
  if (foreignAcls > 0)
    terminal.complain(
      `${foreignAcls} nodes have ACL entries of a scheme such as sasl or x509, which match nobody here`,
    );
  if (unfit.length > 0)
    throw new CommandError(`left out with all below them, as reserved or past a limit: ${examplesOf(unfit)}`);
  if (differing.length > 0)
    throw new CommandError(`changed meanwhile: ${examplesOf(differing)}; stop the clients and run the command again`);
}

function examplesOf(paths: readonly Key[]): string {
  const more = paths.length > mostExamples ? ` and ${paths.length - mostExamples} more` : '';
  return paths.slice(0, mostExamples).map(shownPath).join(', ') + more;
}
