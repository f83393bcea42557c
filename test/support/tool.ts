/** Helpers for external tools that some tests use as clients. */
import { spawn, spawnSync } from 'node:child_process';

/** Returns the reason for skipping tests if the tool is not installed, or undefined if it is. */
export function missingTool(name: string, packageName: string): string | undefined {
  return spawnSync(name, ['--version']).error && `NOT TRIED WITH ${name}: it is not installed (Debian: ${packageName})`;
}

/** Runs a tool and returns its exit code and output. */
export function runTool(
  name: string,
  args: readonly string[],
  env = process.env,
): Promise<{ code: number | null; output: string }> {
  return new Promise((resolve, reject) => {
    const child = spawn(name, args, { env, stdio: ['ignore', 'pipe', 'inherit'] });
    let output = '';
    child.stdout.on('data', (chunk: Buffer) => {
      output += chunk.toString();
    });
    child.on('error', reject);
    child.on('close', (code) => resolve({ code, output }));
  });
}
