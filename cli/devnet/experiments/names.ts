// Cuts an edge off from the chain, and publishes a change. The edge takes the name's record from the P-Grid, has other
// edges attest the block that its proof cites, and serves the new version.

import { edgeApi } from '../../../base/api/edge.ts'
import { withoutFault } from '../../../base/fault.ts'
import { callEdge } from '../../../base/io/edge-client.ts'
import { gridKeyOf } from '../../../overlay/pgrid/key.ts'
import { covers } from '../../../overlay/pgrid/path.ts'
import { attestersMax, attestersNeeded } from '../../../services/names/io/attesters.ts'
import { nameKeys } from '../../../services/names/name-records.ts'
import type { Attestation } from '../ipc-message.ts'
import { listsInDns, requestPath } from '../observe.ts'
import { type Experiment, edgesText, type Trial } from './trial.ts'
import { publishVersion } from './trial-site.ts'

const label = 'experiment-names'

export const names: Experiment = {
  edgesMin: edges => 1 + attestersNeeded(Math.min(attestersMax, edges - 1)),
  needs: 'two thirds of the other edges, and at least two, must attest the change',

  async begin(trial) {
    const { name, edge, devnet } = trial
    const keys = nameKeys(devnet.network.suffix, label)
    const attestations = collectAttestations(trial, keys)
    trial.order({ inject: { kind: 'no-chain', rpc: devnet.network.rpc } })
    trial.announce(`${name} is cut off from the chain`, 'warning')
    await trial.expect(
      `${name} still reaches the chain`,
      ({ own }) => own.status?.chain.healthy === false && `${name} gets no answer from the chain`,
    )
    const through = await trial.serving(edges => edges.length > 0)
    if (through.length === 0) trial.fail('no other edge is in DNS, so nothing can be published')
    through.sort((a, b) => Number(devnet.isInUse(a.number)) - Number(devnet.isInUse(b.number)))
    // The only copy could be at an edge that has just begun to send wrong bytes.
    const copies = Math.min(2, through.length)
    const { host, path, bytes } = await publishVersion(trial, { label, through, copies })
    trial.say(`a new version of ${host} is published on the chain`)
    await Promise.all([
      expectRecord(trial, host, keys[0]),
      trial.expect(`no edge has attested the change for ${name}`, ({ own: { status }, others }) => {
        if (status?.chain.namesFrom !== 'records') return false
        const needed = names.edgesMin(devnet.network.edges.length) - 1
        const attestersOf = (block: number) =>
          others.filter(({ address }) =>
            attestations.some(one => one.attester === address && one.block === block),
          )
        // Each publisher of the record may cite another block, and the edge needs a quorum for only one of them.
        const attesters = attestations
          .filter(({ block }) => block > status.chain.height)
          .map(({ block }) => attestersOf(block))
          .find(({ length }) => length >= needed)
        return attesters && `${edgesText(attesters)} attest the state of the chain that proves the record`
      }),
      trial.expect(
        `${name} does not serve the new version`,
        async ({ own }) =>
          own.status &&
          (await requestPath(edge, host, path))?.body?.equals(bytes) &&
          `${name} serves the new version, without the chain`,
        'good',
      ),
    ])
  },

  async undo(trial) {
    const { name, edge } = trial
    trial.announce(`${name} is connected to the chain again`, 'plain')
    await trial.expect(
      `${name} has not caught up with the chain`,
      ({ own: { status }, others }) =>
        status?.chain.healthy &&
        status.chain.namesFrom === undefined &&
        others.every(view => listsInDns(view, edge.address)) &&
        `${name} reads names from the chain again`,
      'good',
    )
  },
}

/** Returns a list that grows until the trial ends. */
function collectAttestations(
  { edge, devnet, signal }: Trial,
  keys: readonly string[],
): readonly Attestation[] {
  const attestations: Attestation[] = []
  const add = ({ number }: { number: number }, attestation: Attestation): void => {
    if (number === edge.number && keys.includes(attestation.key)) attestations.push(attestation)
  }
  devnet.processes.on('attested', add)
  signal.addEventListener('abort', () => devnet.processes.off('attested', add))
  return attestations
}

function expectRecord(trial: Trial, host: string, key: string): Promise<void> {
  return trial.expect(`the P-Grid has no record of ${host}`, async ({ own, others }) => {
    const asked = trial.devnet.network.edges.find(({ number }) => number === others[0]!.number)!
    const found = await callEdge(asked, edgeApi.records, { query: { key }, timeoutMs: 2000 }).catch(
      withoutFault,
    )
    const gridKey = gridKeyOf(key)
    const responsible = [...others, own]
      .filter(({ status }) => status && covers(status.grid.path, gridKey))
      .sort((a, b) => a.number - b.number)
    return (
      Boolean(found?.records.length) &&
      responsible.length > 0 &&
      `the P-Grid has its record in the partition of ${edgesText(responsible)}`
    )
  })
}
