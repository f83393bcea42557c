import { onTestFinished } from 'vitest';
import { LevelDisk } from '../../src/storage/leveldb.js';
import { removeDirectory, temporaryDirectory } from '../../src/testing/cleanup.js';

/** Opens an empty LevelDB database, which is deleted when the test finishes. */
export async function temporaryDisk(): Promise<LevelDisk> {
  const disk = new LevelDisk(temporaryDirectory(), undefined);
  onTestFinished(async () => {
    await disk.close();
    await removeDirectory(disk.directory);
  });
  await disk.open();
  return disk;
}
