// The transaction with which a device uses a link. The link has the format of an invitation, and the chain knows which
// of the two a key belongs to.

import { Fault } from '../../base/fault.ts'
import { deviceText } from '../names/devices.ts'
import { deviceNameLengthMax } from '../names/team-change.ts'
import { addressOfKey } from '../signed/account-address.ts'
import { signText } from '../signed/signed-text.ts'
import { type Invitation, invitationKey } from './invitation.ts'
import { teamCall } from './team-changes.ts'

/** The device must send the call itself. Fault input/invalid. */
export function addDeviceCall(link: Pick<Invitation, 'secret'>, address: string, name: string) {
  if (name === '' || name.length > deviceNameLengthMax)
    throw new Fault(
      'input/invalid',
      `the name of a device must have 1 to ${deviceNameLengthMax} characters`,
      {
        meaning: 'The link was not used.',
        hint: 'Choose another name, in a command with --as.',
      },
    )
  const privateKey = invitationKey(link)
  const account = address.toLowerCase()
  const signature = signText(privateKey, deviceText(account))
  return teamCall({ kind: 'deviceAdded', account, key: addressOfKey(privateKey), name, signature })
}
