// IPv6 between machines of a test bed, whose relay carries only IPv4: a bridge without delay.

import { execFileSync } from 'node:child_process'
import type { Testbed } from './testbed.ts'

export const ipv6Of = (machine: number): string => `2001:db8::${machine}`

const ip = (words: string): void => void execFileSync('ip', words.split(' '))

export function addIpv6(bed: Testbed, machines: readonly number[]): void {
  ip('link add name six up type bridge')
  ip(`addr add ${ipv6Of(254)}/64 dev six nodad`)
  for (const machine of machines) {
    const namespace = bed.inside(machine).at(-1)
    ip(`link add name six${machine} master six up type veth peer name six netns ${namespace}`)
    ip(`-n ${namespace} addr add ${ipv6Of(machine)}/64 dev six nodad`)
    ip(`-n ${namespace} link set six up`)
  }
}

/** Returns a function that ends the fault. */
export function cutIpv6(machine: number): () => void {
  ip(`link set six${machine} nomaster`)
  return () => ip(`link set six${machine} master six`)
}
