/** A fake of Consul's read API. Its status codes and headers match Consul 1.14.11, unless `version` is older. */
import { EventEmitter, once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import { createServer as createSecureServer, type ServerOptions } from 'node:https';
import type { AddressInfo } from 'node:net';

export interface FakeCheck {
  /** Consul keeps the spelling with which a check was registered. The default is the node's. */
  readonly Node?: string;
  readonly CheckID: string;
  readonly Status: string;
  readonly Type?: string;
}

export interface FakeService {
  readonly Service: string;
  readonly Port?: number;
  readonly Ports?: readonly { readonly Name: string; readonly Port: number; readonly Default: boolean }[];
  readonly Address?: string;
  readonly Kind?: string;
  readonly Meta?: Readonly<Record<string, string>>;
  readonly checks?: readonly FakeCheck[];
}

export interface FakeNode {
  readonly Address: string;
  readonly checks?: readonly FakeCheck[];
  /** Services by ID. */
  readonly services?: Readonly<Record<string, FakeService>>;
}

interface FakeKey {
  readonly value: string | Buffer;
  readonly flags?: bigint;
  readonly session?: string;
}

/** Whether a token may read a key, node or service. */
type Policy = (kind: 'key' | 'node' | 'service', name: string) => boolean;

export const managementToken = 'management';
export const alive: FakeCheck = { CheckID: 'serfHealth', Status: 'passing' };

export class FakeConsul {
  version = '1.14.11';
  /** Policies by token; '' is the anonymous token. Undefined if ACLs are disabled. */
  acls: Record<string, Policy> | undefined;
  /** Simulates a client agent with ACLs disabled in front of servers that enforce them. */
  agentIgnoresAcls = false;
  /** Responses of other endpoints, by path. A number is an HTTP status code. */
  readonly others: Record<string, object | number> = { 'catalog/datacenters': ['dc1'] };
  /** Called before each response. */
  onRequest: (path: string, request: IncomingMessage) => void = () => {};
  private readonly keys = new Map<string, FakeKey>();
  private readonly nodes = new Map<string, FakeNode>();
  private readonly changes = new EventEmitter().setMaxListeners(0);
  private index = 1;

  private constructor(private readonly server: Server) {
    server.on('request', (request: IncomingMessage, response: ServerResponse) => this.serve(request, response));
  }

  static async start(tls?: ServerOptions): Promise<FakeConsul> {
    const server = tls ? createSecureServer(tls) : createServer();
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return new FakeConsul(server);
  }

  get address(): string {
    return `127.0.0.1:${(this.server.address() as AddressInfo).port}`;
  }

  stop(): void {
    this.server.close().closeAllConnections();
  }

  /** Sets a key, or deletes it if `content` is undefined. */
  setKey(key: string, content: string | FakeKey | undefined): void {
    if (content === undefined) this.keys.delete(key);
    else this.keys.set(key, typeof content === 'string' ? { value: content } : content);
    this.changed();
  }

  /** Sets a node, or deletes it if `node` is undefined. */
  setNode(name: string, node: FakeNode | undefined): void {
    if (node) this.nodes.set(name, node);
    else this.nodes.delete(name);
    this.changed();
  }

  private changed(): void {
    this.index++;
    this.changes.emit('change');
  }

  private serve(request: IncomingMessage, response: ServerResponse): void {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://consul');
    if (Number(searchParams.get('index')) >= this.index) {
      this.changes.once('change', () => this.serve(request, response));
      return;
    }
    const path = decodeURIComponent(pathname.slice('/v1/'.length));
    this.onRequest(path, request);
    const token = String(request.headers['x-consul-token'] ?? '');
    const policy = this.acls && token !== managementToken ? this.acls[token] : () => true;
    if (!policy) return void response.writeHead(403).end('ACL not found');
    let filtered = false;
    const found = this.read(path, token, (kind, name) => {
      filtered ||= !policy(kind, name);
      return policy(kind, name);
    });
    if (found === 401) return void response.writeHead(401).end('ACL support disabled');
    if (typeof found === 'number') return void response.writeHead(found).end(`status ${found}`);
    response.setHeader('x-consul-index', this.index);
    if (filtered && token !== '' && this.minor >= 11) response.setHeader('x-consul-results-filtered-by-acls', 'true');
    if (!found) return void response.writeHead(404).end();
    // An agent in -dev mode indents its JSON.
    response.end(JSON.stringify(found, undefined, 4).replace(/"Flags": "(\d+)"/g, '"Flags": $1'));
  }

  private get minor(): number {
    return Number(this.version.split('.')[1]);
  }

  private read(path: string, token: string, may: Policy): object | number | undefined {
    if (path in this.others) return this.others[path];
    if (path.startsWith('kv/')) return this.readKeys(path.slice('kv/'.length), may);
    if (/^(?:catalog|health)\//.test(path)) return this.readCatalog(path, may);
    const agentHasAcls = this.acls && !this.agentIgnoresAcls;
    switch (path) {
      case 'acl/token/self': {
        const ID = token === managementToken ? '00000000-0000-0000-0000-000000000001' : 'other';
        if (!agentHasAcls) return 401;
        return token === '' ? 403 : { AccessorID: 'accessor', Policies: [{ ID }] };
      }
      case 'internal/acl/authorize':
        return this.minor >= 13 ? [] : 400;
      case 'agent/self':
        return { Config: { Version: this.version } };
      case 'operator/raft/configuration':
        return this.acls && token !== managementToken ? 403 : {};
      default:
        return 404;
    }
  }

  private readKeys(prefix: string, may: Policy): object | undefined {
    const items = [...this.keys]
      .filter(([key]) => key.startsWith(prefix) && may('key', key))
      .map(([Key, { value, flags = 0n, session }]) => ({
        Key,
        Flags: String(flags),
        Value: Buffer.from(value).toString('base64') || null,
        Session: session,
      }));
    return items.length > 0 ? items : undefined;
  }

  private readCatalog(path: string, may: Policy): object {
    const nodes = [...this.nodes]
      .filter(([name]) => may('node', name))
      .map(([name, { Address, checks = [], services = {} }]) => ({
        Node: { Node: name, Address, Meta: null },
        Checks: checks.map((check) => ({ Node: name, ...check, ServiceID: '' })),
        services,
      }));
    const entries = nodes.flatMap(({ Node, Checks, services }) =>
      Object.entries(services)
        .filter(([, { Service }]) => may('service', Service))
        .map(([ID, { checks = [], ...service }]) => ({
          Node,
          Service: { ID, ...service },
          Checks: [...Checks, ...checks.map((check) => ({ ...check, Node: Node.Node, ServiceID: ID }))],
        })),
    );
    if (path === 'catalog/nodes') return nodes.map(({ Node }) => Node);
    if (path === 'catalog/services') return Object.fromEntries(entries.map(({ Service }) => [Service.Service, []]));
    if (path === 'health/state/any') return nodes.flatMap(({ Checks }) => Checks);
    return entries.filter(({ Service }) => path.toLowerCase() === `health/service/${Service.Service.toLowerCase()}`);
  }
}
