/** `quorate.v1.KeyService`. */
import type { Handlers } from '../../../server/grpc/handlers.js';
import { keyService } from '../../../wire/proto/gen/quorate.js';
import { onGetKey, onListKeys } from './reads.js';
import { watchKeys } from './watch.js';
import { onDeleteKeys, onPutKey } from './writes.js';

export function serveKeys(table: Handlers): void {
  table.unary(keyService.get, onGetKey);
  table.unary(keyService.list, onListKeys);
  table.unary(keyService.put, onPutKey);
  table.unary(keyService.delete, onDeleteKeys);
  table.serverStream(keyService.watch, watchKeys);
}
