/** The CLI's entry point. The build bundles it and its imports into `dist/bin` (tools/bundle.mjs). */
import { installSignalHandlers, onFirstTerminationSignal } from '../base/system/termination-signals.js';

const line = process.argv.slice(2);
// Install signal handlers before loading anything else, because PID 1 in a container ignores unhandled signals.
if (line[0] === 'member' || line[0] === 'agent' || line[0] === 'up')
  onFirstTerminationSignal(
    () => process.exit(0),
    () => {},
  );
else installSignalHandlers();

async function start(): Promise<void> {
  const { processTerminal } = await import('../terminal/terminal.js');
  const { run } = await import('./program.js');
  const { areStandardStreamsLog, exitAfterLogs } = await import('../base/system/log-output.js');
  const exitCode = await run(line, processTerminal());
  if (areStandardStreamsLog()) await exitAfterLogs(exitCode);
  process.exitCode = exitCode;
}

// Mimics Node's exit code for an unsettled top-level await, so a command that never completes does not exit with 0.
process.exitCode = 13;
void start();
