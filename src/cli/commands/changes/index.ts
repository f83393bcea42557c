import { type Command, InvalidArgumentError, Option } from 'commander';
import { present } from '../../../base/assert.js';
import { type ChangeKind, changeKinds, omissions } from '../../../base/change-kinds.js';
import { reasonOf } from '../../../client/errors.js';
import type { Change, ChangeQuery } from '../../../client/index.js';
import { callCommand, eventText } from '../../../terminal/call.js';
import { CommandError, CommandExit } from '../../../terminal/exit-codes.js';
import { writeContent } from '../../../terminal/output/printable.js';
import { counted } from '../../../terminal/output/table.js';
import {
  type DocumentName,
  documentName,
  pointInTime,
  positive,
  type ServiceName,
  serviceName,
} from '../../../terminal/parse.js';
import { type Session, withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { changeTable } from '../../change-text.js';
import { optionalRead } from '../../optional-read.js';
import { detailsText, withDiffs } from './details.js';
import { added, type Listing, newest } from './read.js';

interface Options {
  readonly since?: Date;
  readonly until?: Date;
  readonly namespace?: string;
  readonly service?: ServiceName;
  readonly document?: DocumentName;
  readonly kind?: readonly ChangeKind[];
  readonly author?: string;
  readonly follow?: boolean;
  readonly limit: number;
  readonly diff?: boolean;
}

export function changesCommand(terminal: Terminal): Command {
  return callCommand('changes', 'show what changed: documents, releases, services, access, deployments and outages')
    .argument('[id]', 'show this entry with its diff', positive)
    .option(
      '--since <time>',
      'start at a duration ago, such as 1h, or at a time, such as 2026-03-01T09:30Z',
      pointInTime,
    )
    .option('--until <time>', 'end at a duration ago, or at a time', pointInTime)
    .option('--namespace <name>', 'show only this namespace')
    .option(
      '--service <service>',
      'show only this service (namespace/service) and the documents that it reads',
      serviceName,
    )
    .addOption(
      new Option('--document <document>', 'show only this document (namespace/key)')
        .argParser(documentName)
        .conflicts('service'),
    )
    .option('--kind <kinds>', `show only these kinds, separated by commas: ${changeKinds.join(', ')}`, kinds)
    .option('--author <name>', 'show only the changes of this user or stated author')
    .addOption(new Option('-f, --follow', 'list oldest first, and print new entries until Ctrl-C').conflicts('until'))
    .option('--diff', 'show the diff of each entry')
    .option('--limit <count>', 'maximum number of entries; the newest are shown', positive, 100)
    .addHelpText(
      'after',
      `
Entries are listed newest first. Those of one publication, push or apply appear as one change. You see the entries
of what you may read, and never a secret. Raw keys (etcd, Consul KV, ZooKeeper) have no entries: see "quorate audit".

Examples:
  quorate changes --since 1h
  quorate changes --service prod/checkout --diff
  quorate changes --namespace prod --kind deployment,outage
  quorate changes --author ann --since 1d
  quorate changes 4711`,
    )
    .action((id: number | undefined, options: Options, self: Command) => {
      const query = queryOf(options);
      if (id !== undefined && (options.follow || Object.values(query).some(Boolean)))
        throw new CommandError('specify either an ID or filters', CommandExit.USAGE);
      return withClient(self, terminal, async (session) => {
        if (id !== undefined) return showEntry(id, options, session, terminal);
        const listing = await newest(session.client, query, options.limit);
        if (options.follow) return follow(listing, options, session, terminal);
        await showListing(listing, options, session, terminal);
        await explainGaps(listing, options, session);
      });
    });
}

async function showEntry(id: number, { limit }: Options, session: Session, terminal: Terminal): Promise<void> {
  const { client, format, printResult } = session;
  const [detailed] = await withDiffs(client, [await client.changes.get(id)]);
  const change = present(detailed, 'every entry has details');
  if (format) return printResult(change, String);
  const { group, groupSize } = change;
  const { changes = [], more = false } = groupSize > 1 ? await newest(client, { group }, limit) : {};
  writeContent(
    terminal,
    detailsText(
      change,
      terminal,
      changes.filter((each) => each.id !== id),
    ),
  );
  if (more) terminal.writeError(`the change has ${groupSize} entries; use --limit to see more`);
}

async function showListing(listing: Listing, { diff }: Options, session: Session, terminal: Terminal): Promise<void> {
  const { client, format, printResult } = session;
  const { changes } = listing;
  if (changes.length === 0) return printResult(listing, () => 'no changes');
  if (!diff) return printResult(listing, () => changeTable(changes));
  const detailed = await withDiffs(client, changes);
  if (format) printResult({ ...listing, changes: detailed }, String);
  else writeContent(terminal, detailed.map((change) => detailsText(change, terminal)).join('\n'));
}

async function follow(listing: Listing, options: Options, session: Session, terminal: Terminal): Promise<void> {
  const { client, format } = session;
  let hasHeader = false;
  const print = async (changes: readonly Change[]) => {
    if (format || options.diff)
      for (const shown of options.diff ? await withDiffs(client, changes) : changes) {
        if (format) terminal.write(`${eventText(format, shown)}\n`);
        else writeContent(terminal, `${detailsText(shown, terminal)}\n`);
      }
    else if (changes.length > 0) {
      const text = changeTable(changes);
      terminal.write(`${hasHeader ? text.slice(text.indexOf('\n') + 1) : text}\n`);
      hasHeader = true;
    }
  };
  await explainGaps(listing, options, session);
  await print(listing.changes.toReversed());
  const query = { ...queryOf(options), afterId: listing.changes[0]?.id };
  for await (const changes of added(client, query, terminal)) await print(changes);
}

/** Says what the list may lack. Neither that nor a mistyped name must look as if nothing had changed. */
async function explainGaps(
  listing: Listing,
  { namespace, service, document }: Options,
  session: Session,
): Promise<void> {
  const { changes, more, silent, unknownService } = listing;
  const { client, format, writeError, suggestName } = session;
  if (service && unknownService) {
    const advice = `names are case-sensitive, and "quorate service list ${service.namespace}" lists them`;
    writeError(`warning: there is no such service as ${service.namespace}/${service.service}; ${advice}`);
  }
  if (silent.length > 0)
    writeError(`${silent.join(', ')} did not respond, so documents that the service reads may be missing`);
  if (format) return;
  if (changes.length === 0 && document && (await isUnknownDocument(session, document)))
    writeError(`warning: there is no such document as ${document.namespace}/${document.key}`);
  if (changes.length === 0 && namespace) {
    const known = await optionalRead(client.config.namespaces());
    if (known?.every(({ name }) => name !== namespace))
      writeError(`warning: ${namespace} has no documents or services; "quorate config namespaces" lists those that do`);
  }
  if (unknownService || (changes.length === 0 && (service || document))) await suggestName();
  if (more) writeError(`showing the newest ${counted(changes.length, 'entry', 'entries')}; use --limit to see more`);
  if (!document) writeError(`note: the timeline does not cover ${omissions.rawKeys}`);
}

/** A deleted document is known, because it has a history. */
async function isUnknownDocument({ client }: Session, name: DocumentName): Promise<boolean> {
  try {
    return (await client.config.history(name, { limit: 1, withoutValues: true })).length === 0;
  } catch (error) {
    if (reasonOf(error) === 'CONFIG_NOT_FOUND') return true;
    throw error;
  }
}

function queryOf({ since, until, namespace, service, document, kind, author }: Options): ChangeQuery {
  const own = (service ?? document)?.namespace;
  if (own && namespace && own !== namespace)
    throw new CommandError(`--namespace ${namespace} contradicts the namespace ${own}`, CommandExit.USAGE);
  if (since && until && since > until) throw new CommandError('--since must be before --until', CommandExit.USAGE);
  return {
    since,
    until,
    namespace: own ?? namespace,
    service: service?.service,
    key: document?.key,
    kinds: kind,
    author,
  };
}

function kinds(text: string, previous: readonly ChangeKind[] = []): ChangeKind[] {
  const named = text.split(',').map((name) => {
    const kind = changeKinds.find((each) => each === name.trim());
    if (!kind) throw new InvalidArgumentError(`Expected one or more of ${changeKinds.join(', ')}.`);
    return kind;
  });
  return [...previous, ...named];
}
