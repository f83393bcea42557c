import { Argument, type Command } from 'commander';
import { formatAddress } from '../../../base/settings/address.js';
import { isUnavailable } from '../../../client/errors.js';
import type { Instance } from '../../../client/registry/instance.js';
import type { RegistryEvent } from '../../../client/watch/events.js';
import type { Watch } from '../../../client/watch/watch.js';
import { callCommand, eventText } from '../../../terminal/call.js';
import { unhealthyReason } from '../../../terminal/output/instance-format.js';
import { escapeControls } from '../../../terminal/output/table.js';
import { count, servicesOf } from '../../../terminal/parse.js';
import { withClient } from '../../../terminal/session.js';
import type { Terminal } from '../../../terminal/terminal.js';
import { follow } from '../../follow.js';
import { Board } from '../../live/board.js';
import { frame } from '../../live/frame.js';
import { Screen } from '../../live/screen.js';
import { addSelectorOptions, type SelectorOptions, selectorOf } from './selector-options.js';

interface WatchOptions extends SelectorOptions {
  readonly after?: number;
  readonly lines?: boolean;
}

export function watchCommand(terminal: Terminal): Command {
  const command = callCommand('watch', 'watch the instances of services for changes until Ctrl-C')
    .addArgument(
      new Argument(
        '<namespace>',
        'name of the namespace, such as prod; prod/compute is short for prod compute',
      ).argParser(servicesOf),
    )
    .addArgument(new Argument('[services...]', 'services to watch (default: all services in the namespace)'))
    .option('--after <revision>', 'start with the changes after this revision instead of the current state', count)
    .option('--lines', 'print one line per change, even in a terminal');
  return addSelectorOptions(command)
    .addHelpText(
      'after',
      `
In a terminal, shows a live table. Otherwise, and with --lines or --after, prints one line per instance:
revision, + (present) or - (removed), name, status, health, address and the reason for any problem. With --json,
prints one event per line.

Examples:
  quorate service watch prod
  quorate service watch prod/compute
  quorate service watch prod compute billing --status UP --json
  quorate service watch prod/compute --health FAILING --where "!canary"`,
    )
    .action(([namespace = '', ...first]: string[], more: string[], options: WatchOptions, self: Command) =>
      withClient(self, terminal, async ({ client, format }) => {
        const services = [...first.filter((name) => name !== ''), ...more];
        const live = terminal.drawable && !format && !options.lines && options.after === undefined;
        const events = client.registry.watch({
          namespace,
          services,
          selector: selectorOf(options),
          signal: terminal.interrupted(),
          progress: true,
          ...(options.after === undefined ? {} : { afterRevision: options.after }),
        });
        if (live) return await showLive(events, terminal, namespace, services);
        for await (const event of follow(events, terminal)) {
          if (format) terminal.write(`${eventText(format, event)}\n`);
          else for (const line of eventLines(event)) terminal.write(`${line}\n`);
        }
      }),
    );
}

/** Shows a full-screen live table until Ctrl-C. */
async function showLive(
  events: Watch<RegistryEvent>,
  terminal: Terminal,
  namespace: string,
  services: readonly string[],
): Promise<void> {
  const board = new Board();
  events.onStall = (error) => {
    board.rejection = isUnavailable(error) ? undefined : escapeControls(error.message);
  };
  const [only] = services;
  const title = services.length === 1 ? `${namespace}/${only}` : [namespace, ...services].join(' ');
  const screen = new Screen(terminal, (size) =>
    frame(board, {
      title,
      ...size,
      colours: terminal.colours,
      now: performance.now(),
      wall: Date.now(),
      withService: services.length !== 1,
    }),
  );
  try {
    for await (const event of events) {
      board.apply(event, performance.now());
      screen.change();
    }
  } finally {
    screen.close();
  }
}

/** Formats an event as human-readable lines. */
export function eventLines(event: RegistryEvent): string[] {
  switch (event.kind) {
    case 'progress':
      return [];
    case 'snapshot': {
      const all = event.items.map((instance) => instanceLine(event.revision, instance));
      return event.resync
        ? [`${event.revision}  resync: intermediate changes were compacted; current state:`, ...all]
        : all;
    }
    case 'changes':
      return [
        ...event.updated.map((instance) => instanceLine(event.revision, instance)),
        ...event.removed.map((ref) => `${event.revision}  - ${ref.namespace}/${ref.service}/${ref.id}`),
      ];
  }
}

function instanceLine(revision: number, instance: Instance): string {
  const { namespace, service, id, status, health, address, port } = instance;
  const name = `${namespace}/${service}/${id}`;
  const reason = unhealthyReason(instance);
  const line = `${revision}  + ${name}  ${status}  ${health}  ${formatAddress({ host: address, port })}`;
  // Consul's API accepts any text as an address.
  return escapeControls(reason === '' ? line : `${line}  (${reason})`);
}
