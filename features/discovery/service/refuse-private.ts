// Refuses private services on an open network. Any edge may be a name server of the suffix, so all get every service.
//
// Edges enforce this. Commands ask first, so that they send nothing private to a stranger's edge.

import { Fault } from '../../../base/fault.ts'

/** The edges of a devnet are on this machine. Fault input/invalid. */
export function refusePrivateIfOpen(
  isPrivateNetwork: boolean,
  edges: readonly { readonly address: string }[],
): void {
  const isLocal = edges.length > 0 && edges.every(({ address }) => address.startsWith('127.'))
  if (isLocal || isPrivateNetwork) return
  throw new Fault('input/invalid', '--allow cannot keep services private on an open network', {
    meaning:
      'Anybody can run an edge, and every edge gets them to answer DNS queries. Nothing was registered.',
    hint: 'Register private services in a private network.',
  })
}
