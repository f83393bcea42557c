/**
 * Builds and caches the images of the test hosts, and builds Quorate's image from the archive. This is the only step
 * that needs the network, to download Debian packages.
 */
import { copyFile, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { downloadVariables } from '../../tools/download-variables.mjs';
import { canCreateHosts } from '../support/hosts.js';
import { missingTool } from '../support/tool.js';
import { Desk } from './desk.js';
import { cache, images, podman, podmanEnvironment, succeed } from './podman.js';

const tools = { podman: 'podman', runc: 'runc', catatonit: 'catatonit', debootstrap: 'debootstrap', dpipe: 'vde2' };

/** All hosts share one SSH key, which is useless outside their network. */
const becomeMachine = `
  printf '#!/bin/sh\\nexit 101\\n' > /usr/sbin/policy-rc.d && chmod +x /usr/sbin/policy-rc.d
  DEBIAN_FRONTEND=noninteractive apt-get install -qy --no-install-recommends systemd openssh-server sudo libfaketime
  useradd --create-home --shell /bin/bash admin
  echo 'admin ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/admin
  echo 'Defaults !fqdn' >> /etc/sudoers.d/admin
  printf 'StrictHostKeyChecking accept-new\\nLogLevel ERROR\\n' > /etc/ssh/ssh_config.d/tests.conf
  su admin -c 'ssh-keygen -q -t ed25519 -N "" -f ~/.ssh/id_ed25519 && cp ~/.ssh/id_ed25519.pub ~/.ssh/authorized_keys'`;

/** conda-forge's OpenSSL reads its settings from the directory where it was installed, which other users cannot enter. */
const nodeWrapper = '#!/bin/sh\nexport OPENSSL_CONF=/dev/null\nexec /opt/node/bin/node "$@"\n';

/** conda-forge's Node.js, unlike the official build, loads shared libraries from the `lib` beside its `bin`. */
async function copyNode(prefix: string): Promise<void> {
  for (const directory of ['bin', 'lib']) await mkdir(path.join(prefix, directory), { recursive: true });
  await copyFile(process.execPath, path.join(prefix, 'bin/node'));
  const own = path.resolve(process.execPath, '../../lib');
  const libraries = await succeed(['ldd', process.execPath]);
  for (const [, name = '', file = ''] of libraries.matchAll(/(\S+) => (\/\S+)/g))
    if (path.dirname(path.resolve(file)) === own) await copyFile(file, path.join(prefix, 'lib', name));
}

async function makeImages(): Promise<void> {
  console.log(`building Debian images in ${cache}; the first run takes a few minutes`);
  const root = await mkdtemp(path.join(cache, 'root-'));
  const downloading = { env: downloadVariables() };
  const keepAs = (image: string) =>
    succeed(
      [
        'sh',
        '-c',
        'tar -c --exclude="*.deb" --exclude=./etc/resolv.conf -C "$0" . | podman import - "$1"',
        root,
        image,
      ],
      {
        env: podmanEnvironment,
      },
    );
  try {
    await succeed(['chmod', '755', root]);
    // Use a private mount namespace, so that no mount remains in the directory when it is removed.
    await succeed(
      ['unshare', '--mount', 'debootstrap', '--variant=minbase', '--include=libatomic1', 'bookworm', root],
      downloading,
    );
    // In /usr/local/lib, Node's OpenSSL would replace the system's for sshd too.
    await copyNode(path.join(root, 'opt/node'));
    await writeFile(path.join(root, 'usr/local/bin/node'), nodeWrapper, { mode: 0o755 });
    // Without /proc, the loader cannot find the directory that the libraries' path is relative to.
    await succeed(['chroot', root, 'env', 'LD_ORIGIN_PATH=/opt/node/bin', '/usr/local/bin/node', '--version']);
    await keepAs(images.base);
    await succeed(['chroot', root, 'sh', '-ec', becomeMachine], downloading);
    await keepAs(images.machine);
  } finally {
    await rm(root, { recursive: true });
  }
}

const missing = Object.entries(tools).flatMap(([name, debian]) => missingTool(name, debian) ?? []);
if (!canCreateHosts) missing.push('NOT TRIED: network namespaces need Linux, root and iproute2');
if (missing.length > 0) {
  console.error(missing.join('\n'));
  process.exit(1);
}
await mkdir(cache, { recursive: true });
await writeFile(
  podmanEnvironment.CONTAINERS_STORAGE_CONF,
  `[storage]\ndriver = "overlay"\ngraphroot = ${JSON.stringify(path.join(cache, 'store'))}\nrunroot = "/run/quorate-deploy"\n`,
);
// Clean up after an interrupted run.
await podman('rm', '--all', '--force', '--time=0');
await podman('volume', 'prune', '--force');
await podman('network', 'prune', '--force');
if (!(await podman('images')).includes(images.machine)) await makeImages();
const desk = new Desk();
await desk.buildImage().finally(() => desk.remove());
