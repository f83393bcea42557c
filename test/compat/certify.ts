import { CertificateFolder } from '../../src/cli/pki/folder.js';

/** Creates a CA and a certificate for each member. */
export async function certify(directory: string, cluster: string, members: readonly string[]): Promise<void> {
  const folder = new CertificateFolder(directory);
  await folder.createAuthority(cluster);
  for (const name of members) await folder.addMember(name);
}
