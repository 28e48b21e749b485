// Generates docs/reference/http-api.md from the tables that the server and the client use.

import { callers, type RouteDefinition } from '../../base/api/route.ts'
import { apiTables } from './api-tables.ts'

/** The order is independent of the files that define the routes. */
export async function routesByPath(): Promise<RouteDefinition[]> {
  const keyOf = ({ path, method }: RouteDefinition): string => `${path} ${method}`
  return (await apiTables()).flatMap(({ routes }) => routes).sort((a, b) => (keyOf(a) < keyOf(b) ? -1 : 1))
}

export async function httpApiPage(): Promise<string> {
  const routes = await routesByPath()
  const sections = Object.entries(callers).map(([caller, who]) => {
    const rows = routes.filter(route => route.caller === caller).map(rowOf)
    return `### Caller: ${caller}\n\n${who}\n\n| route | purpose |\n|---|---|\n${rows.join('\n')}\n`
  })
  return `# HTTP API

Every edge serves these routes at its own IP address, on its HTTP port:

\`\`\`sh
curl http://192.0.2.1/inxt/status
\`\`\`

The reference is [openapi.json](../../openapi.json), an OpenAPI 3.1 file that the package contains as
\`inxt/openapi.json\`. It has the parameters, fields, rights, size limits and rate limits of each route. Open it in a
viewer such as Swagger UI, or generate a client from it. An edge also checks conditions that a schema cannot express.

## Conventions

- Bodies are JSON unless a media type is stated. Times are milliseconds since 1970 unless another unit is stated.
- Later releases add fields and keep the present ones. Ignore the fields that you do not know.
- An error has a status of 400 or more, and the fields [\`code\`](errors.md), \`what\`, \`meaning\` and \`hint\`. Some
  also have \`details\` for INXT's own commands.
- A rate limit applies to each IPv4 address or IPv6 network of callers. Above it, the status is 429.
- The routes for pages are also below \`/.well-known/inxt/\` of every site, in place of \`/inxt/\`.

## Authentication

The routes for purging and pinning take a key as \`Authorization: Bearer KEY\`. Other protected routes need a signature,
so it is easier to call them through the [library](../publishing/library.md). A signed grant is sent as
\`Authorization: INXT …\`, in the form that \`registry-contract/signed/upload-grant.ts\` defines.

A private network also requires a key for some routes that are otherwise open to anybody; openapi.json says which. The
header \`inxt-proof\` [proves that key](../design/private-networks.md#pinned-tls).

## Routes

${sections.join('\n')}`
}

function rowOf({ method, path, summary }: RouteDefinition): string {
  const [firstSentence] = summary.split(/(?<=\.) /)
  return `| \`${method} ${path}\` | ${firstSentence} |`
}
