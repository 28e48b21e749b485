// Makes an edge send wrong blocks. The audits of the others find them by their hashes, and DNS drops the edge.

import { auditorsMax } from '../../../overlay/reputation/audit-rounds.ts'
import { neutralScore } from '../../../overlay/reputation/combine-reports.ts'
import { candidateIn, type EdgeView, listsInDns, scoreOf } from '../observe.ts'
import { type Experiment, edgesText } from './trial.ts'

export const reputation: Experiment = {
  edgesMin: () => 3,
  needs: 'a majority of the other edges must confirm the wrong bytes',
  // Audits ask an edge only for the sites that it stores.
  isSuitable: ({ holdsSite }) => holdsSite,

  async begin(trial) {
    const { name, edge } = trial
    trial.order({ inject: { kind: 'wrong-blocks' } })
    trial.announce(`${name} changes a byte in the blocks that it sends to other edges`, 'warning')
    await trial.expect(
      `no edge has noticed the wrong bytes of ${name}`,
      ({ others }) => {
        const finder = others.find(view => hasProof(view, edge.address))
        return finder && `edge ${finder.number} rejects a block of ${name}: its hash is wrong`
      },
      'warning',
    )
    await Promise.all([
      trial.expect(`too few edges have checked ${name} themselves`, ({ others }) => {
        const finders = others.filter(view => hasProof(view, edge.address))
        const isMajority = 2 * finders.length > Math.min(others.length, auditorsMax)
        return isMajority && `${edgesText(finders)} have each received a wrong block of ${name}`
      }),
      trial.expect(
        `DNS still returns ${name}`,
        ({ others }) =>
          others.every(view => isExcluded(view, edge.address) && !listsInDns(view, edge.address)) &&
          `DNS at every other edge drops ${name} for its wrong blocks`,
        'good',
      ),
      // Wrong blocks exclude an edge at once. Its score follows with the next reports.
      trial.expect(`the reputation of ${name} has not fallen`, ({ others }) => {
        const score = scoreOf(others, edge.address) ?? 1
        return score < neutralScore / 2 && `the reputation of ${name} falls below ${neutralScore / 2}`
      }),
    ])
  },

  async undo(trial) {
    const { name, edge } = trial
    trial.announce(`${name} sends the right bytes again`, 'plain')
    const { others } = await trial.look()
    if (others.some(view => isExcluded(view, edge.address)))
      trial.say(
        `the others exclude ${name} until ten minutes after its last wrong block, as in a real network`,
      )
  },
}

function hasProof(view: EdgeView, address: string): boolean {
  return candidateIn(view, address)?.reputation.evidence.some(({ kind }) => kind === 'wrong-data') ?? false
}

function isExcluded(view: EdgeView, address: string): boolean {
  return candidateIn(view, address)?.reputation.excluded ?? false
}
