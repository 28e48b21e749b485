// Refuses a set-up command with which the script of `inxt edge in-front-of` would take the sites down in vain.

import { stat } from 'node:fs/promises'
import { resolve } from 'node:path'
import { parseArgs } from 'node:util'
import { Fault, withoutFault } from '../../base/fault.ts'
import { service } from '../../client/server/usual-paths.ts'
import { readInvitation } from '../commands/network/read-invitation.ts'

const options = {
  authority: { type: 'string' },
  data: { type: 'string', default: service.data },
  set: { type: 'string', multiple: true },
} as const

/** Fault config/invalid. */
export async function checkSetUp(args: readonly string[], needsHttps: boolean): Promise<void> {
  const { values, positionals } = parseArgs({ args, options, strict: false })
  const refusal = (what: string, hint: string): Fault =>
    new Fault('config/invalid', what, { meaning: 'Nothing was changed.', hint })
  const hasOtherData = resolve(`${values.data}`) !== service.data
  const unfit = hasOtherData ? 'data' : ['foreground', 'no-start', 'behind'].find(name => name in values)
  if (unfit !== undefined)
    throw refusal(
      'the script needs the edge as a service with its usual folder and ports',
      `Omit --${unfit}.`,
    )
  const settings = Object.fromEntries((values.set ?? []).map(one => `${one}`.split('=')))
  const named =
    settings['http.tlsPort'] === '0' ? 'none' : (values.authority ?? settings['certificates.authority'])
  const authority = named ?? (await invitedAuthority(positionals))
  if (needsHttps && ['local', 'none'].includes(authority))
    throw refusal(
      `with the authority "${authority}", the edge gets no certificates for the HTTPS sites of nginx`,
      'Use an ACME authority, or put the edge behind nginx: `sudo inxt edge behind nginx`.',
    )
}

async function invitedAuthority(args: readonly string[]): Promise<string | undefined> {
  for (const arg of args) {
    // A pipe can be read only once, and the set-up needs it.
    if ((await stat(arg).catch(() => undefined))?.isFile() === false) continue
    const invitation = await readInvitation(arg).catch(withoutFault)
    if (invitation !== undefined) return invitation.authority
  }
  return undefined
}
