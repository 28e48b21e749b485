// `npm run sim -- <protocol> [options]`: loads the file of the protocol and runs it. Reports invalid arguments
// for all protocols.

import { isFault } from '../../base/fault.ts'

interface Protocol {
  readonly usage: string
  /** `args` are the arguments after the protocol's name. Throws Faults and the errors of `parseArgs`. */
  run(args: readonly string[]): void | Promise<void>
}

const protocols: { readonly [protocol: string]: () => Promise<Protocol> } = {
  audits: () => import('./audits.ts'),
  clients: () => import('./clients.ts'),
  content: () => import('./content.ts'),
  coordinates: () => import('./coordinates.ts'),
  economy: () => import('./economy.ts'),
  grid: () => import('./grid.ts'),
  growth: () => import('./growth.ts'),
  hosting: () => import('./hosting.ts'),
  lookups: () => import('./lookups.ts'),
  swim: () => import('./swim.ts'),
  trust: () => import('./trust.ts'),
  lifeguard: () => import('./lifeguard.ts'),
  selection: () => import('./selection.ts'),
  services: () => import('./services.ts'),
  stores: () => import('./stores.ts'),
}

/** Returns what is wrong with the arguments, if anything. */
export async function runCommand([protocol = '', ...args]: readonly string[]): Promise<string | undefined> {
  const load = Object.hasOwn(protocols, protocol) ? protocols[protocol] : undefined
  if (load === undefined) return `npm run sim -- ${Object.keys(protocols).join('|')} [options]`
  const { usage, run } = await load()
  try {
    await run(args)
  } catch (error) {
    if (!isFault(error) && !(error instanceof TypeError && 'code' in error)) throw error
    return `${error.message}\n${usage}`
  }
  return undefined
}
