import { spawnSync } from 'node:child_process';
import path from 'node:path';
import { buildEtcd, canBuildEtcd } from '../../test/support/etcd-programs.js';
import type { StoreKind } from './cluster.js';

/** etcd with default settings, except for a quota that a long run cannot fill. */
export function etcdWith(encrypts: boolean): StoreKind {
  let built: string | undefined;
  const program = (): string => {
    built ??= buildEtcd();
    return built;
  };
  return {
    name: 'etcd',
    encrypts,
    missing() {
      if (!canBuildEtcd()) return 'etcd was not found: install Go to build it, or set ETCD to the binary';
      return spawnSync(program(), ['--version']).error && `${program()} cannot be started`;
    },
    version() {
      return (
        /etcd Version: (\S+)/.exec(spawnSync(program(), ['--version'], { encoding: 'utf8' }).stdout)?.[1] ?? 'unknown'
      );
    },
    async prepare() {},
    command(directory, members, { name, client, peer, data }) {
      const scheme = encrypts ? 'https' : 'http';
      const founders = members.map((one) => `${one.name}=${scheme}://${one.peer}`).join(',');
      const certs = path.join(directory, 'certs');
      return [
        program(),
        ...['--name', name, '--data-dir', data, '--initial-cluster', founders],
        ...['--listen-client-urls', `${scheme}://${client}`, '--advertise-client-urls', `${scheme}://${client}`],
        ...['--listen-peer-urls', `${scheme}://${peer}`, '--initial-advertise-peer-urls', `${scheme}://${peer}`],
        ...['--logger', 'zap', '--log-level', 'error', '--quota-backend-bytes', String(8 * 2 ** 30)],
        ...(encrypts ? tlsFlags(path.join(certs, name), path.join(certs, 'ca.crt')) : []),
      ];
    },
  };
}

/** @param files the path of the certificate and key, without .crt or .key */
function tlsFlags(files: string, ca: string): string[] {
  const pair = (prefix: string) => [`--${prefix}cert-file`, `${files}.crt`, `--${prefix}key-file`, `${files}.key`];
  return [...pair(''), ...pair('peer-'), '--peer-client-cert-auth', '--peer-trusted-ca-file', ca];
}
