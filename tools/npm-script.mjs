/** Like `--import tsx`, for a script that runs servers: the process also gets SIGTERM when npm is killed. */
import 'tsx';

const { onNpmExit } = await import('../src/base/system/npm-exit.ts');
const { releaseClosedTerminal } = await import('../src/base/system/hangup.ts');
onNpmExit(() => process.kill(process.pid, 'SIGTERM'));
process.on('exit', releaseClosedTerminal);
