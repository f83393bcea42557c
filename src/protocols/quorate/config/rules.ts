/** Registers the RPCs for schemas, layers and namespace settings. */

import type { Handlers } from '../../../server/grpc/handlers.js';
import { configService, schemaService } from '../../../wire/proto/gen/quorate.js';
import { onGetNamespace, onPutNamespace } from './namespace-settings.js';
import { onRemoveNamespace } from './remove-namespace.js';
import { onCheck, onDeleteSchema, onGetSchema, onListSchemas, onPutSchema } from './schemas.js';
import { onGetSource, onGetSources } from './source.js';

export function serveConfigRules(table: Handlers): void {
  table.unary(schemaService.put, onPutSchema);
  table.unary(schemaService.get, onGetSchema);
  table.unary(schemaService.delete, onDeleteSchema);
  table.unary(schemaService.list, onListSchemas);
  table.unary(schemaService.check, onCheck);
  table.unary(configService.getSource, onGetSource);
  table.unary(configService.getSources, onGetSources);
  table.unary(configService.getNamespace, onGetNamespace);
  table.unary(configService.putNamespace, onPutNamespace);
  table.unary(configService.removeNamespace, onRemoveNamespace);
}
