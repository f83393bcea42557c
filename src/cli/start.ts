#!/usr/bin/env node
/** The command's first lines. The build makes `dist/cli/main.js` of them, and puts all that they load into a few files beside it (tools/bundle.mjs). */
import { firstEndSignal, listenForEnd } from '../base/end-signals.js';

const line = process.argv.slice(2);
// Before everything else is loaded: process 1 of a container hears of no signal that nobody listens to.
if (line[0] === 'member' || line[0] === 'up')
  firstEndSignal(
    () => process.exit(0),
    () => {},
  );
else listenForEnd();
const { processTerminal } = await import('./terminal.js');
const { run } = await import('./program.js');
process.exitCode = await run(line, processTerminal());
