// Chooses the Ethereum endpoints that a command writes into a profile for others.

import { publicEndpoints, withoutKeys } from '../base/text/endpoint-url.ts'
import { createTerminal } from './terminal.ts'

/** Leaves out the endpoints with a provider's key, and says so. `publicRpc` is taken as it is. */
export function endpointsForOthers(own: string, publicRpc: string | undefined): string {
  if (publicRpc !== undefined) return publicRpc
  const shared = publicEndpoints(own)
  if (shared === own) return own
  const { line, paint } = createTerminal(process.stderr)
  line(
    `\n  ${paint('yellow', 'note')} ${withoutKeys(own)} has a provider's key, so it stays out of the profile.`,
  )
  if (shared === '')
    line(
      '  Name an endpoint for others with --public-rpc, or they add their own: inxt network add FILE --rpc URL',
    )
  return shared
}
