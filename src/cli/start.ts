/** The command's first lines. The build puts them and all that they load into `dist/bin` (tools/bundle.mjs). */
import { firstEndSignal, listenForEnd } from '../member/end-signals.js';

const line = process.argv.slice(2);
// Before everything else is loaded: process 1 of a container hears of no signal that nobody listens to.
if (line[0] === 'member' || line[0] === 'up')
  firstEndSignal(
    () => process.exit(0),
    () => {},
  );
else listenForEnd();

async function start(): Promise<void> {
  const { processTerminal } = await import('./terminal.js');
  const { run } = await import('./program.js');
  process.exitCode = await run(line, processTerminal());
}

// As after a top-level await, which a script cannot have: a command that is left waiting for nothing has not succeeded.
process.exitCode = 13;
void start();
