/** Runs a command as the host's only heavy job: `node .ci/locked.mjs COMMAND…`. */
import { runInForeground } from '../tools/foreground.mjs';
import { takeLock } from '../tools/lock.mjs';

const command = process.argv.slice(2);
await takeLock(command.join(' '));
process.exitCode = await runInForeground(command);
