// Signed registrations for tests.

import { Wallet } from 'ethers/wallet'
import {
  encodeRegistration,
  type Registration,
  registrationKey,
} from '../../../overlay/records/dns-sd-registration.ts'
import { type SignedRecord, signRecord } from '../../../overlay/records/record.ts'
import { testKey } from '../../../overlay/testing-peers.ts'
import { admissionText } from './discovery-admission.ts'

const accountOf = (digit: string) => {
  const wallet = new Wallet(`0x${digit.repeat(64)}`)
  return { wallet, address: wallet.address.toLowerCase() }
}
export const owner = accountOf('1')
export const stranger = accountOf('2')
/** The owner admitted these keys, which stand for two discovery proxies. */
const machines = [testKey(9), testKey(10)] as const

export interface SignOptions {
  readonly by?: typeof owner
  readonly from?: 0 | 1
  readonly domain?: string
  readonly type?: string
  readonly sequence?: number
  readonly expiresAt?: number
}

/** Returns the registration of a web server below `lab.mysite`, until 100 s after the epoch. */
export async function signedRegistration(
  changes: Partial<Registration> = {},
  options: SignOptions = {},
): Promise<SignedRecord> {
  const {
    by = owner,
    from = 0,
    domain = 'lab.mysite',
    type = '_http._tcp',
    sequence = 1,
    expiresAt = 100_000,
  } = options
  const machine = machines[from]
  const untilAt = expiresAt
  const site = domain.split('.').at(-1)!
  const signature = await by.wallet.signMessage(admissionText(site, machine.id, untilAt))
  const registration: Registration = {
    name: 'demo',
    hosts: ['192.0.2.1'],
    port: 8000,
    weight: 1,
    subtypes: [],
    text: '',
    check: 'none',
    allow: [],
    state: 'passing',
    edge: '',
    isTied: false,
    admission: { untilAt, signature },
    ...changes,
  }
  const key = registrationKey(domain, type, registration)
  const value = encodeRegistration(registration)
  return signRecord({ key, value, publisher: machine.id, sequence, expiresAt }, machine.sign)
}
