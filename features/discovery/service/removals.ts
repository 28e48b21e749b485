// A removal takes a registration of another machine out of the catalogue, for example that of a lost one.
//
// Only the key of a record can withdraw it. So a removal is a registration of its own, of a reserved type, which names
// the other one.

import { createHash } from 'node:crypto'
import type { Registration, RegistrationKey } from '../../../overlay/records/dns-sd-registration.ts'
import type { Instance } from './instance.ts'

export const removalType = '_inxt-removal._udp'
/** A registration of this type is never sent to an edge as one. It proves that its key may list all services. */
export const readerType = '_inxt-reader._udp'

/** Returns the fields of a registration that stands for no service. */
export function placeholder(name: string): Omit<Registration, 'admission'> {
  const where = { hosts: ['0.0.0.0'], port: 1, weight: 0, edge: '', isTied: false }
  return { ...where, name, subtypes: [], text: '', check: 'none', allow: [], state: 'maintenance' }
}

export const removalName = ({ domain, type, id }: RegistrationKey): string =>
  createHash('sha256').update(`${domain} ${type} ${id}`).digest('hex').slice(0, 32)

/** A registration that is newer than its removal counts again. */
export function withoutRemoved<Kept extends Instance>(instances: readonly Kept[]): Kept[] {
  const removals = instances.filter(({ type }) => type === removalType)
  const isRemoved = (instance: Kept): boolean => {
    const own = removalName(instance)
    return removals.some(({ name, sequence }) => name === own && sequence >= instance.sequence)
  }
  const services = instances.filter(({ type }) => type !== removalType && type !== readerType)
  return removals.length === 0 ? services : services.filter(instance => !isRemoved(instance))
}
