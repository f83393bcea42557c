/** Finds every way in which a member sends data that a client can leave unread. */
import { readdirSync, readFileSync } from 'node:fs';
import { vi } from 'vitest';
import { packageFile } from '../../../../src/base/package.js';
import { GrpcServer } from '../../../../src/net/grpc/server.js';
import { gatewayPaths } from '../../../../src/protocols/etcd/json/gateway-paths.js';
import { HttpServer } from '../../../../src/server/http/http-server.js';
import { routeNames, routes } from '../../../../src/wire/http/routes.js';
import { sourceFiles } from '../../../support/source-files.js';
import { startMember } from './member.js';

/** The streaming RPCs of the .proto files, which include those of the peer port. */
function declaredRpcs(): string[] {
  const files = readdirSync(packageFile('proto'), { recursive: true, encoding: 'utf8' });
  return files
    .filter((file) => file.endsWith('.proto'))
    .flatMap((file) => {
      const text = readFileSync(packageFile(`proto/${file}`), 'utf8');
      const prefix = /^package ([\w.]+);/m.exec(text)?.[1]?.concat('.') ?? '';
      return [...text.matchAll(/^service (\w+) \{(.*?)^\}/gms)].flatMap(([, service, body = '']) =>
        [...body.matchAll(/^\s*rpc (\w+)[^;{]*\(stream /gm)].map(([, name]) => `/${prefix}${service}/${name}`),
      );
    });
}

/** The streams that a running member registers, including those without a .proto file. */
async function registeredStreams(): Promise<string[]> {
  const methods = vi.spyOn(GrpcServer.prototype, 'register');
  const webSockets = vi.spyOn(HttpServer.prototype, 'routeWebSocket');
  await startMember();
  const rpcs = methods.mock.calls.flatMap(([path, { kind }]) => (kind === 'unary' ? [] : path));
  const rpcAt = (route: string) => rpcs.find((path) => gatewayPaths(path).includes(route)) ?? route;
  return [
    ...rpcs,
    ...rpcs.flatMap((path) => (gatewayPaths(path).length > 0 ? `gateway ${path}` : [])),
    ...webSockets.mock.calls.map(([route]) => `WebSocket ${rpcAt(route)}`),
  ];
}

/** Most HTTP routes respond through a few files. A route or protocol that writes by itself appears here. */
function writingFiles(): string[] {
  const writes = /(socket|response(\(\))?)\.(write|end|send)\(|\.writeHead\(|\.pipe\((response|socket)|\bpipeline\(/i;
  return ['server', 'protocols', 'member', 'replica', 'net']
    .flatMap((folder) => sourceFiles(`src/${folder}`))
    .filter(({ code }) => writes.test(code.replaceAll('new Pipeline(', '')))
    .map(({ path }) => path);
}

export async function servedStreams(): Promise<string[]> {
  const eventRoutes = routeNames.filter((name) => routes[name].output === 'text/event-stream');
  return [...new Set([...declaredRpcs(), ...(await registeredStreams()), ...eventRoutes, ...writingFiles()])].sort();
}
