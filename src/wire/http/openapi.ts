/** Generates an OpenAPI 3.1 document, with JSON Schema 2020-12, from the route table. */
import * as z from 'zod';
import { Failure } from './common.js';
import { events } from './events.js';
import { partsOf, type Route, type RouteName, routeNames, routes } from './routes.js';

type Schema = z.core.JSONSchema.JSONSchema;

/** Collects the named schemas. */
class Schemas {
  readonly named: Record<string, unknown> = {};

  of(type: z.ZodType): Schema {
    // Convert with zod's input mode, so that response schemas allow future fields. Wrap the type in an array, so that a
    // named schema becomes a $ref.
    const made = z.toJSONSchema(z.array(type), { io: 'input', override: withoutSafeBounds });
    const text = JSON.stringify(made).replaceAll('#/$defs/', '#/components/schemas/');
    const { $defs, items } = JSON.parse(text) as { $defs?: object; items: Schema };
    Object.assign(this.named, $defs);
    return items;
  }

  json(type: z.ZodType): object {
    return { 'application/json': { schema: this.of(type) } };
  }
}

/** Code generators treat an integer without a format as 32-bit. */
function withoutSafeBounds({ jsonSchema }: { jsonSchema: Schema }): void {
  if (jsonSchema.type === 'integer') jsonSchema.format = 'int64';
  if (jsonSchema.maximum === Number.MAX_SAFE_INTEGER) delete jsonSchema.maximum;
}

export function openApi(version: string) {
  const schemas = new Schemas();
  const paths: Record<string, Record<string, object>> = {};
  for (const name of routeNames) {
    const { method, path } = partsOf(name);
    const template = path.replace('...', '');
    paths[template] = { ...paths[template], [method.toLowerCase()]: operationOf(name, schemas) };
  }
  schemas.named.Events = schemas.of(z.object(events).describe('The payload of each server-sent event, by event name.'));
  return {
    openapi: '3.1.0',
    info: { title: 'Quorate', version },
    servers: [{ url: '/' }],
    security: [{}, { password: [] }, { token: [] }],
    paths,
    components: {
      schemas: schemas.named,
      securitySchemes: { password: { type: 'http', scheme: 'basic' }, token: { type: 'http', scheme: 'bearer' } },
    },
  };
}

function operationOf(name: RouteName, schemas: Schemas): object {
  const { summary, input, output }: Route = routes[name];
  const { method, path } = partsOf(name);
  const { properties = {}, required = [] } = schemas.of(input);
  const inPath = [...path.matchAll(/\{(\w+)/g)].map(([, name]) => ({
    name,
    in: 'path',
    required: true,
    schema: { type: 'string' },
  }));
  const fields = Object.entries(properties).map(([name, schema]) => ({
    name,
    in: 'query',
    required: required.includes(name),
    schema,
  }));
  const hasBody = method !== 'GET' && fields.length > 0;
  return {
    operationId: name.toLowerCase().replace(/\W+(\w?)/g, (_all, letter: string) => letter.toUpperCase()),
    summary,
    parameters: hasBody ? inPath : [...inPath, ...fields],
    requestBody: hasBody ? { required: required.length > 0, content: schemas.json(input) } : undefined,
    responses: {
      200: {
        description: 'Success.',
        content: typeof output === 'string' ? { [output]: {} } : schemas.json(output),
      },
      304:
        'wait' in properties ? { description: 'Not modified: the resource still matches `If-None-Match`.' } : undefined,
      default: { description: 'An error.', content: schemas.json(Failure) },
    },
  };
}
