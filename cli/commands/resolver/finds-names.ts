// Tests whether a resolver gets answers from elsewhere. An answer of its own rules does not show that.

import { withoutFault } from '../../../base/fault.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import type { ListenAddress } from '../../../base/io/listen.ts'
import { resolverApi } from '../../../local-resolver/api/routes.ts'
import { failureIn } from '../../../local-resolver/recursive/query-forwarders.ts'
import { queryDns } from '../../../resolver/io/dns-client.ts'
import { types } from '../../../resolver/wire/codes.ts'
import { ednsOf, optionCodes } from '../../../resolver/wire/edns.ts'
import { reasons } from '../../../resolver/wire/extended-dns-error.ts'
import type { Message } from '../../../resolver/wire/message.ts'
import { offerPageSecret } from './offer-page-secret.ts'

export async function findsNames(resolver: ListenAddress, page: ListenAddress | undefined): Promise<boolean> {
  const query = { server: resolver.address, port: resolver.port, name: 'example.com', type: types.A }
  const answer = await queryDns({ ...query, timeoutMs: 6000 }).catch(withoutFault)
  if (answer === undefined) return false
  if (!isBlocked(answer)) return failureIn(answer) === undefined
  if (page === undefined) return false
  // The resolver's own check bypasses its rules.
  const checking = callEdge(offerPageSecret(page), resolverApi.check, { timeoutMs: 30_000 })
  const result = await checking.catch(withoutFault)
  return result?.checks.find(({ name }) => name === 'names')?.state === 'ok'
}

function isBlocked({ additionals }: Message): boolean {
  const edns = ednsOf(additionals)
  if (typeof edns !== 'object') return false
  return edns.options.some(
    ({ code, bytes }) => code === optionCodes.extendedError && bytes[0] === 0 && bytes[1] === reasons.blocked,
  )
}
