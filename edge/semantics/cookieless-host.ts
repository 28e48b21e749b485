// A host that needs no cookies, such as the dashboard's. Any site below the same domain can set cookies for it, and
// browsers then send more than a head may have. Its requests lose their cookies instead of being refused.

import { type Field, fieldValue } from './message.ts'

export interface CookielessHost {
  /** A host name in lower case, or `*` for every host of the server. */
  readonly cookielessHost?: string | undefined
}

export function needsNoCookies({ cookielessHost }: CookielessHost, fields: readonly Field[]): boolean {
  const host = fieldValue(fields, ':authority') ?? fieldValue(fields, 'host') ?? ''
  return cookielessHost === '*' || host.toLowerCase().replace(/:\d+$/, '') === cookielessHost
}
