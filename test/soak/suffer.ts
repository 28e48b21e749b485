// The frame of a fault: which server it strikes, and what people do while it lasts.

import { requireTrueVerdict } from './doctor.ts'
import type { Host } from './host.ts'
import { impossible, type Soak, type Steps } from './soak.ts'
import { absence, type Trouble } from './troubles.ts'

/** Somebody runs `doctor` during this share of the faults. */
const doctorShare = 0.4

export const away = (...hosts: Host[]): Trouble => ({ codes: absence, hosts })

export function forServer(
  weight: number,
  run: (soak: Soak, server: Host) => Promise<unknown>,
): Steps[string] {
  return {
    weight,
    async run(soak) {
      const server = soak.pick(soak.spared)
      return server === undefined ? impossible : run(soak, server)
    },
  }
}

/** Makes a fault that does not strike during another one. */
export function alone(weight: number, run: (soak: Soak) => Promise<unknown>): Steps[string] {
  return { weight, run: async soak => (soak.isSecondFault ? impossible : run(soak)) }
}

/** The fault begins during an action, and people work on. `begin` returns the function that ends it. */
export async function suffer(
  soak: Soak,
  what: string,
  trouble: Trouble,
  begin: () => Promise<() => Promise<unknown>>,
): Promise<void> {
  const ends: (() => unknown)[] = []
  await soak.amid(
    () => soak.act(),
    async () => {
      soak.log(what)
      ends.push(soak.troubles.begin(trouble))
      ends.unshift(await begin())
    },
  )
  await soak.work()
  if (!soak.isSecondFault && soak.chance(doctorShare)) await requireTrueVerdict(soak)
  for (const end of ends) await end()
  soak.log(`over: ${what}`)
}
