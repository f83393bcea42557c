/** `quorate import --from-consul`: brings keys and catalogue, and keeps up with them. */

import { answer, type CallSettings, type Servers } from '../../call.js';
import { CommandError, CommandExit } from '../../exit-codes.js';
import { escapeControls } from '../../table.js';
import type { Terminal } from '../../terminal.js';
import { pause } from '../etcd-server.js';
import { ProgressBar } from '../progress.js';
import { ConsulCatalogue } from './catalogue.js';
import { ConsulServer } from './consul-server.js';
import { ConsulKeys, type Copied } from './keys.js';

/** The catalogue is read as a whole, so not more often than this. */
const catalogueEveryMs = 500;
const waitMs = 60_000;
const retryMs = 1_000;
const mostExamples = 5;

export interface ConsulOptions {
  readonly servers: Servers;
  readonly prefix: string;
  readonly follow: boolean;
}

export async function importConsul(options: ConsulOptions, settings: CallSettings, terminal: Terminal): Promise<void> {
  const { servers, prefix, follow } = options;
  const consul = new ConsulServer('Consul', servers, settings.timeoutMs, terminal.environment.CONSUL_HTTP_TOKEN);
  const cluster = new ConsulServer('the cluster', settings, settings.timeoutMs);
  const keys = new ConsulKeys(consul, cluster, prefix);
  const catalogue = new ConsulCatalogue(consul, cluster);
  const copied = { keys: { puts: 0, deletes: 0 }, services: { puts: 0, deletes: 0 } };
  const bar = new ProgressBar(terminal, settings.format !== undefined);
  await keys.copy(copied.keys, 0);
  if (keys.leftOut > 0) terminal.complain(`left out: ${keys.leftOut} keys that begin with "/"`);
  // Who asks for a part of the keys wants no services.
  if (prefix === '') await catalogue.copy(copied.services);
  bar.line(`copied: ${copied.keys.puts} keys, ${copied.services.puts} services`);
  if (follow) {
    const interrupted = terminal.interrupted();
    bar.line('following Consul; Ctrl-C ends it');
    const tell = () =>
      bar.status(`${changesOf(copied.keys)} changes of keys, ${changesOf(copied.services)} of services copied`);
    await Promise.all([
      keepOn(terminal, interrupted, async () => {
        await keys.copy(copied.keys, waitMs, interrupted);
        tell();
      }),
      ...(prefix === ''
        ? [
            keepOn(terminal, interrupted, async () => {
              await catalogue.wait(waitMs, interrupted);
              await catalogue.copy(copied.services);
              tell();
              await pause(catalogueEveryMs, interrupted);
            }),
          ]
        : []),
    ]);
    bar.clear();
    await keys.copy(copied.keys, 0);
  }
  const { keys: all, differing } = await keys.differing();
  const same = differing.length === 0;
  const document = { same, keys: all, differing: differing.length, copied };
  answer(terminal, settings.format, document, () =>
    same ? `checked: ${all} keys are equal` : `checked: ${all - differing.length} of ${all} keys are equal`,
  );
  if (same) return;
  const examples = differing.slice(0, mostExamples).map((key) => JSON.stringify(key));
  throw new CommandError(
    `the sides differ in ${differing.length} keys (${examples.join(', ')}): somebody writes them; run the command again`,
  );
}

function changesOf({ puts, deletes }: Copied): number {
  return puts + deletes;
}

/** Until it is interrupted; a side that is away for a while is waited for. */
async function keepOn(terminal: Terminal, signal: AbortSignal, step: () => Promise<void>): Promise<void> {
  let troubled = false;
  while (!signal.aborted) {
    try {
      await step();
      if (troubled) terminal.complain('following again');
      troubled = false;
    } catch (error) {
      if (signal.aborted) return;
      if (!(error instanceof CommandError) || error.exitCode !== CommandExit.UNAVAILABLE) throw error;
      if (!troubled) terminal.complain(`${escapeControls(error.message)}; trying on`);
      troubled = true;
      await pause(retryMs, signal);
    }
  }
}
