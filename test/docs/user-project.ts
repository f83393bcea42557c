/** A temporary TypeScript project that depends on the package, like a user's project. */
import { execFile } from 'node:child_process';
import { mkdir, mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { promisify } from 'node:util';
import { root } from './page.js';

const execute = promisify(execFile);

/** The other packages that the example programs import. */
const packages = ['@grpc/grpc-js', '@types/node', 'zod'];

export class UserProject {
  private constructor(readonly directory: string) {}

  /** @param overrides compiler options */
  static async make(overrides: object = {}): Promise<UserProject> {
    const directory = await mkdtemp(path.join(tmpdir(), 'quorate-user-'));
    const modules = path.join(directory, 'node_modules');
    for (const scope of ['@grpc', '@types']) await mkdir(path.join(modules, scope), { recursive: true });
    await symlink(root, path.join(modules, 'quorate'));
    for (const name of packages) await symlink(path.join(root, 'node_modules', name), path.join(modules, name));
    await writeFile(path.join(directory, 'package.json'), '{ "type": "module" }');
    const compilerOptions = {
      target: 'ES2023',
      module: 'NodeNext',
      types: ['node'],
      strict: true,
      skipLibCheck: true,
      rootDir: '.',
      ...overrides,
    };
    await writeFile(path.join(directory, 'tsconfig.json'), JSON.stringify({ compilerOptions, include: ['*.ts'] }));
    return new UserProject(directory);
  }

  /** @param programs the source code by program name */
  async compile(programs: ReadonlyMap<string, string>): Promise<void> {
    for (const [name, code] of programs) await writeFile(path.join(this.directory, `${name}.ts`), code);
    const compiler = path.join(root, 'node_modules/typescript/bin/tsc');
    try {
      await execute(process.execPath, [compiler, '-p', '.'], { cwd: this.directory });
    } catch (error) {
      throw new Error(`the examples do not compile:\n${String((error as { stdout?: unknown }).stdout)}`);
    }
  }

  /** Runs a program and returns its output. Rejects if the program fails. */
  run(name: string): Promise<{ stdout: string; stderr: string }> {
    return execute(process.execPath, [`${name}.js`], { cwd: this.directory, timeout: 60_000 });
  }

  async remove(): Promise<void> {
    await rm(this.directory, { recursive: true, force: true });
  }
}
