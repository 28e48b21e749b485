// Checks the Bearer token of the Pinning Service API: the pinning key of the site, or the token of a team's key.

import { Fault, isFault } from '../../../base/fault.ts'
import { fieldValue } from '../../../edge/semantics/message.ts'
import type { CallerCheck, Permit } from '../../../edge/serve-route.ts'
import { readKeyToken } from '../../../registry-contract/signed/key-token.ts'
import type { PinNote } from '../../../registry-contract/signed/pin-note.ts'
import {
  isPinSource,
  noteOfAccount,
  pinSource,
  readToken,
  signerOfPermit,
} from '../../../registry-contract/signed/pinning-key.ts'
import { signText } from '../../../registry-contract/signed/signed-text.ts'
import type { Host } from '../../../services/host.ts'
import type { FollowedSite } from './followed-site.ts'
import type { Following } from './following.ts'

export interface Pinner extends Permit {
  readonly site: FollowedSite
  readonly sign: (change: Pick<PinNote, 'at' | 'pin'>) => PinNote
}

export function checkPinners(
  { access, networkId: network }: Pick<Host, 'access' | 'networkId'>,
  following: Pick<Following, 'find'>,
): CallerCheck<'pinner', Pinner> {
  async function withTeamKey(name: string, account: string, token: string): Promise<Pinner> {
    const isValid = await access.require(account, 'pin', name)
    const site = following.find(name)
    if (site === undefined || !isPinSource(site.source))
      throw new Fault('access/denied', `${name} does not follow its pins`, {
        hint: `Run this once, and then every key with the scope "pin" works: inxt key pin ${name}`,
      })
    const sign = (text: string): string => signText(readKeyToken(token)!.privateKey, text)
    return { isValid, site, sign: change => noteOfAccount({ network, name }, site.source, change, sign) }
  }
  async function withPinningKey(name: string, header: string): Promise<Pinner> {
    const refuse = (what: string): never => {
      throw new Fault('access/denied', what, { hint: `Create a new one: inxt key pin ${name}` })
    }
    const { key, permit } = readToken(header) ?? refuse('The request has no pinning key')
    await access.caughtUp()
    const site = following.find(name)
    if (site?.source !== pinSource(key.key))
      return refuse(
        `${name} does not follow this key: it was replaced, or the site was published in another way`,
      )
    const signer = signerOfPermit({ network, name }, { key: key.key, permit })
    const isValid = await access.require(signer, 'pin', name).catch(error => {
      if (!isFault(error, 'access/denied')) throw error
      return refuse(`The account that made this key may no longer publish ${name}: ${error.message}`)
    })
    return { isValid, site, sign: change => key.signNote({ network, name }, { ...change, permit }) }
  }
  return {
    caller: 'pinner',
    check({ params, fields }) {
      const name = params['name']!
      const header = fieldValue(fields, 'authorization') ?? ''
      const token = header.replace(/^bearer +/i, '')
      const account = access.accountOfToken(token)
      return account === undefined ? withPinningKey(name, header) : withTeamKey(name, account, token)
    },
  }
}
