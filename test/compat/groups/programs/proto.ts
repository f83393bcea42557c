/** The .proto files have no breaking change since the last release. */
import path from 'node:path';
import { loadSync } from '@grpc/proto-loader';
import { expectEqual } from '../../checks.js';
import type { Play } from '../../group.js';
import { protoFiles } from '../../raw.js';
import { breaksIn, shapesOf } from './proto-files.js';

export async function proto({ checks, versions }: Play): Promise<void> {
  const root = path.join(versions.new.packageDirectory, 'proto');
  const after = await checks.check('the .proto files of the package load', () => shapesOf(root));
  if (!after) return;
  for (const [name, shape] of shapesOf(versions.methods.root))
    await checks.check(`${shape.kind} ${name}`, () =>
      expectEqual(breaksIn(name, shape, after.get(name)), [], 'the list of breaking changes'),
    );
  await checks.check('the .proto files can be loaded by their old names', () => {
    const names = protoFiles(versions.methods.root).filter((file) => !file.startsWith('quorate/internal'));
    expectEqual(
      'quorate.v1.ConfigService' in loadSync(names, { includeDirs: [root] }),
      true,
      'whether the services are defined',
    );
  });
}
