import { packageFile } from '../../../../src/base/package.js';
import { runOrThrow } from '../../../compat/processes.js';
import { Page } from '../../../docs/page.js';
import { faults, project, type Recipe } from '../recipe.js';

export function goRecipe(parent: string): Recipe {
  const cwd = project(parent, {
    'main.go': new Page('docs/guides/go.md').blocks('go', 'A complete program')[0],
    'faults.go': faults('faults.go'),
    'go.mod': `module greeter\ngo 1.23\nrequire quorate/client v0.0.0\nreplace quorate/client => "${packageFile('clients/go')}"\n`,
  });
  return {
    name: 'net/http',
    build: () => runOrThrow(['go', 'build', '-buildvcs=false', '-o', 'greeter'], { cwd }),
    start: () => `exec '${cwd}/greeter'`,
  };
}
