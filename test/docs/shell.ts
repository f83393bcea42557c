/** Shell code of the pages. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';

const execute = promisify(execFile);
const programs = ['quorate', 'curl'];

/** The calls of `quorate` and `curl` in shell code, split into words as a shell does. None of them is carried out. */
export async function callsIn(code: string): Promise<string[][]> {
  const calls = code
    .split('\n')
    .map((line) => line.replace(/^ *(?:\$ )?/, '').replace(/ [|>&]+ .*$/, ''))
    .filter((line) => programs.some((name) => line.startsWith(`${name} `)));
  // The variable of a loop has its first value.
  const variables = [...code.matchAll(/^for (\w+) in (\w+)/gm)].map(([, name, first]) => `${name}=${first}`);
  const tellers = programs.map((name) => `${name}() { printf '%s\\0' ${name} "$@" $'\\n'; }`);
  const { stdout } = await execute('bash', ['-c', ['set -f', ...variables, ...tellers, ...calls].join('\n')]);
  return stdout
    .split('\n\0')
    .slice(0, -1)
    .map((call) => call.split('\0').slice(0, -1));
}
