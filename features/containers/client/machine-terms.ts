// Fits services to what their machines grant, and says which limits then apply.

import { sizeText } from '../../../base/bytes.ts'
import { type Application, limitsOf, type Resource, resources } from '../service/application.ts'
import type { ComposeApplication } from '../service/compose/compose-file.ts'
import { type Machine, mbitOf } from '../service/placement.ts'
import type { FullService } from '../service/sealed-services.ts'

export interface Terms {
  /** Resources that are unlimited unless the Compose file sets a limit. */
  readonly unlimited: readonly Resource[]
}

/** A machine without an engine did not answer, so it counts only if none did. Autoscaling needs a limit for the CPU. */
export function termsOf(machines: readonly Machine[], { countMax }: Pick<Application, 'countMax'>): Terms {
  const answered = machines.filter(({ engine }) => engine !== undefined)
  const known = answered.length > 0 ? answered : machines
  const allowsUnlimited = known.every(({ terms }) => terms?.allowsUnlimited)
  return {
    unlimited: resources.filter(one => allowsUnlimited && (one !== 'processors' || countMax === undefined)),
  }
}

export function withTerms(service: FullService, terms: Terms): FullService {
  const unlimited = service.unlimited?.filter(one => terms.unlimited.includes(one)) ?? []
  return { ...service, unlimited }
}

/** Returns a sentence for each limit. `services` are those of `compose`, with their terms. */
export function limitNotes(
  compose: ComposeApplication,
  services: readonly FullService[],
  machines: readonly Machine[],
): string[] {
  const groups = Map.groupBy(services, (service, i) =>
    limitText(service, compose.services[i]!.unlimited ?? []),
  )
  const notes = [...groups].map(([text, all]) => `${all.map(({ name }) => name).join(', ')}: ${text}`)
  const least = (read: (machine: Machine) => number | undefined): number =>
    Math.min(...machines.flatMap(machine => read(machine) ?? []))
  const diskBytes = least(one => one.diskBytes)
  const bytesPerS = least(one => one.bytesPerS)
  const sharedBytes = least(one => one.terms?.memoryBytes)
  if (sharedBytes < Infinity && services.some(service => limitsOf(service).memoryBytes === undefined))
    notes.push(
      `all applications of a machine share ${sizeText(sharedBytes)} of memory (hosting.memoryBytesMax)`,
    )
  if (diskBytes < Infinity && services.some(({ volumes = [] }) => volumes.length > 0))
    notes.push(`the volumes may take ${sizeText(diskBytes)} together (hosting.volumeBytesMax)`)
  if (bytesPerS < Infinity)
    notes.push(`it may send and receive ${mbitOf(bytesPerS)} Mbit/s (hosting.bytesPerSMax)`)
  const closed = machines.filter(({ terms }) => terms !== undefined && terms.outgoing !== 'direct')
  if (closed.length > 0) {
    const hasProxy = closed.every(({ terms }) => terms!.outgoing === 'proxy')
    const reach = hasProxy ? 'other servers only through HTTP_PROXY' : 'no other servers'
    notes.push(`on ${closed.map(({ edge }) => edge).join(', ')} it can reach ${reach} (see hosting.internet)`)
  }
  return notes
}

/** The file sets no limit for the resources in `unset`. */
function limitText(service: FullService, unset: readonly Resource[]): string {
  const { processors, memoryBytes } = limitsOf(service)
  const source = (one: Resource, key: string): string => (unset.includes(one) ? ` unless you set ${key}` : '')
  const limits = [
    memoryBytes && `${sizeText(memoryBytes)} of memory${source('memoryBytes', 'mem_limit')}`,
    processors && `${processors} CPU cores${source('processors', 'cpus')}`,
  ].filter(Boolean)
  return limits.length === 0 ? 'no limit of its own for memory or CPU' : `at most ${limits.join(', and ')}`
}
