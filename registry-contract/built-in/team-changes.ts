// A change of the team travels as JSON in a transaction to an address without a contract.
//
// The contract Members lets nobody call that address, so such a transaction is in a block only if a sequencer has
// admitted it (admit-call.ts).

import * as v from 'valibot'
import { toHex, utf8 } from '../../base/bytes.ts'
import { parse } from '../../base/schema.ts'
import { type TeamChange, teamChangeSchema } from '../names/team-change.ts'

/** Ends with "team" in ASCII. */
export const teamAddress = `0x${'7465616d'.padStart(40, '0')}`

/** Fault input/invalid. */
export function teamCall(change: TeamChange): { readonly to: string; readonly data: string } {
  const checked = parse(teamChangeSchema, change, 'input/invalid', 'the change of the team')
  return { to: teamAddress, data: `0x${toHex(utf8(JSON.stringify(checked)))}` }
}

export function changeIn(data: string): TeamChange | undefined {
  const json = v.pipe(v.string(), v.parseJson(), teamChangeSchema)
  const { success, output } = v.safeParse(json, `${Buffer.from(data.slice(2), 'hex')}`)
  return success ? output : undefined
}
