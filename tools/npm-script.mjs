/**
 * Like `--import tsx`, for a script that runs servers: the process also ignores the caller's proxy, and gets SIGTERM when
 * npm is killed.
 */
import 'tsx';
import { setAsideDownloadVariables } from './download-variables.mjs';

setAsideDownloadVariables();

const { onNpmExit } = await import('../src/base/system/npm-exit.ts');
const { releaseClosedTerminal } = await import('../src/base/system/hangup.ts');
onNpmExit(() => process.kill(process.pid, 'SIGTERM'));
process.on('exit', releaseClosedTerminal);
