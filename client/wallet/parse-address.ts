// Validates an Ethereum address before anything is sent: a transfer to a wrong address cannot be
// undone. Mixed case is a checksum (EIP-55) and must be correct; an address in one case has no checksum.

import { getAddress } from 'ethers/address'
import { Fault } from '../../base/fault.ts'
import { zeroAddress } from '../../registry-contract/io/wallet/contract-reader.ts'
import { requireHex } from '../../registry-contract/io/wallet/encode-name-calls.ts'

/**
 * Returns the address in lower case. `what` completes the error "… is not". Fault input/invalid, also for the zero
 * address.
 */
export function requireAddress(text: string, what: string): string {
  const address = requireHex(text, what, 20, 20)
  if (address === zeroAddress)
    throw new Fault('input/invalid', `${text} is the zero address, which has no owner.`)
  const isOneCase = [text.slice(2).toLowerCase(), text.slice(2).toUpperCase()].includes(text.slice(2))
  if (isOneCase || text === getAddress(address)) return address
  throw new Fault(
    'input/invalid',
    `${text} is not ${what}: its checksum is wrong, so at least one digit is.`,
    {
      hint: 'Copy the address again.',
    },
  )
}
