// Generates openapi.json, the reference of the routes, from the tables that the server and the client use.

import { type Caller, callers, type RouteDefinition } from '../../base/api/route.ts'
import { sizeText } from '../../base/bytes.ts'
import type { Schema } from '../../base/schema.ts'
import packageJson from '../../package.json' with { type: 'json' }
import { routesByPath } from './http-api-page.ts'
import { isOptional, JsonSchemas } from './json-schema.ts'

const securitySchemes = {
  grant: {
    type: 'apiKey',
    in: 'header',
    name: 'Authorization',
    description: 'The word INXT and a signed grant.',
  },
  key: { type: 'http', scheme: 'bearer', description: 'An API token, a purge key or a pinning key.' },
}
const schemeOf: Partial<Record<Caller, keyof typeof securitySchemes>> = {
  publisher: 'grant',
  member: 'grant',
  purger: 'key',
  pinner: 'key',
}

const text = { type: 'string' }
const errorSchema = {
  type: 'object',
  properties: { code: text, what: text, meaning: text, hint: text, details: {} },
  required: ['code', 'what'],
}
const errorResponse = {
  description: 'An error, with a status of 400 or more. docs/reference/errors.md lists the codes.',
  content: { 'application/json': { schema: errorSchema } },
}

export async function openApiText(): Promise<string> {
  const schemas = new JsonSchemas()
  const paths: Record<string, Record<string, object>> = {}
  for (const route of await routesByPath()) {
    const path = route.path.replaceAll(/<(\w+)>/g, '{$1}')
    paths[path] = { ...paths[path], [route.method.toLowerCase()]: operationOf(route, schemas) }
  }
  const document = {
    openapi: '3.1.0',
    info: {
      title: 'The HTTP API of an INXT edge',
      version: packageJson.version,
      description: 'docs/reference/http-api.md explains the conventions and the authentication.',
      license: { name: packageJson.license, identifier: packageJson.license },
    },
    servers: [{ url: 'http://{edge}', variables: { edge: { default: '192.0.2.1' } } }],
    tags: Object.entries(callers).map(([name, description]) => ({ name, description })),
    paths,
    components: { securitySchemes, responses: { Error: errorResponse }, schemas: schemas.named },
  }
  return `${JSON.stringify(document, null, 2)}\n`
}

function operationOf(route: RouteDefinition, schemas: JsonSchemas): object {
  const { method, path, caller, query, body, response, upgrade } = route
  const operationId = method.toLowerCase() + path.replaceAll(/\W+(\w?)/g, (_, first) => first.toUpperCase())
  const contentOf = (value: Schema | string, role: string) =>
    typeof value === 'string'
      ? { [value]: {} }
      : { 'application/json': { schema: schemas.ofJson(value, operationId + role) } }
  const inPath = [...path.matchAll(/<(\w+)>/g)].map(([, name]) => ({
    name,
    in: 'path',
    required: true,
    schema: text,
  }))
  const inQuery = Object.entries(query?.entries ?? {}).map(([name, field]) => {
    const { description, ...schema } = schemas.ofParameter(field, name)
    // A parameter that may be repeated may also be absent.
    return { name, in: 'query', description, required: !isOptional(field) && field.type !== 'array', schema }
  })
  const scheme = schemeOf[caller]
  const success = { description: 'Success.', content: response && contentOf(response, 'Response') }
  return {
    operationId,
    tags: [caller],
    summary: route.summary,
    description: conditionsOf(route),
    security: scheme && [{ [scheme]: [] }],
    parameters: inPath.length + inQuery.length > 0 ? [...inPath, ...inQuery] : undefined,
    requestBody: body && { required: true, content: contentOf(body, 'Body') },
    responses: {
      101: upgrade && { description: `The connection changes to the protocol \`${upgrade}\`.` },
      '2XX': upgrade && !response ? undefined : success,
      default: { $ref: '#/components/responses/Error' },
    },
  }
}

function conditionsOf(route: RouteDefinition): string {
  const { caller, action, body, bytesMax, rate } = route
  return [
    `Caller: ${caller}${action === undefined ? '' : `, with the right "${action}"`}.`,
    route.needsKey && 'A private network refuses callers without a key.',
    route.isForTeam && 'A private network refuses unauthenticated clients.',
    rate && `Rate limit: ${rate.perS} requests per second, ${rate.burst} at once.`,
    body && `The body may have ${sizeText(bytesMax!)}.`,
  ]
    .filter(Boolean)
    .join(' ')
}
