/** Lazily loads services provided by gRPC packages, such as health. Most members never receive a request for them. */
import { assert } from '../../base/assert.js';
import { type LibraryMethod, LibraryServices } from '../../net/grpc/library-services.js';
import type { GrpcServer } from '../../net/grpc/server.js';

/**
 * Registers a package's methods without loading the package.
 * @param methods the kind of each method, by path
 * @param add loads the package and adds its services; called once, on the first request
 */
export function addLazily(
  server: GrpcServer,
  methods: Readonly<Record<string, LibraryMethod['kind']>>,
  add: (services: LibraryServices) => void,
): void {
  let loaded: Map<string, LibraryMethod> | undefined;
  const methodAt = <K extends LibraryMethod['kind']>(path: string, kind: K): LibraryMethod & { kind: K } => {
    if (!loaded) {
      const found = new Map<string, LibraryMethod>();
      add(new LibraryServices({ register: (at, method) => void found.set(at, method) }));
      loaded = found;
    }
    const method = loaded.get(path);
    assert(isOfKind(method, kind), `the package serves ${path}`);
    return method;
  };
  for (const [path, kind] of Object.entries(methods)) server.register(path, lazyMethod(kind, path, methodAt));
}

function lazyMethod(
  kind: LibraryMethod['kind'],
  path: string,
  methodAt: <K extends LibraryMethod['kind']>(path: string, kind: K) => LibraryMethod & { kind: K },
): LibraryMethod {
  switch (kind) {
    case 'unary':
      return { kind, onCall: (request, call) => methodAt(path, kind).onCall(request, call) };
    case 'serverStream':
      return { kind, onCall: (request, call) => methodAt(path, kind).onCall(request, call) };
  }
}

function isOfKind<K extends LibraryMethod['kind']>(
  method: LibraryMethod | undefined,
  kind: K,
): method is LibraryMethod & { kind: K } {
  return method?.kind === kind;
}
