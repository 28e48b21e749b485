// What the page says about each experiment of a devnet.

import type { DevnetEvent } from '../../overviews/devnet-overview.ts'

export type Mechanism = NonNullable<DevnetEvent['experiment']>

export type EdgeColumn = 'Process' | 'Gossip' | 'DNS' | 'Round trip' | 'Reputation' | 'Site' | 'Path'

interface ExperimentText {
  readonly title: string
  readonly explanation: string
  /** Labels of the button. */
  begin(edge: string): string
  undo(edge: string): string
  readonly watch: string
  /** State of the edge while the experiment applies to it. */
  readonly condition?: string
  /** Columns of the table of edges that show the effect. */
  readonly columns: readonly EdgeColumn[]
}

export const experimentTexts: Readonly<Record<Mechanism, ExperimentText>> = {
  gossip: {
    title: 'Gossip',
    explanation:
      'No central server watches the edges. They ping each other, and pass on what they learn. An edge that stays ' +
      'silent is first suspected, and then declared dead.',
    begin: edge => `Kill ${edge}`,
    undo: edge => `Start ${edge}`,
    watch: 'Watch DNS drop the dead edge, while visitors still get the site.',
    columns: ['Process', 'Gossip', 'DNS'],
  },
  coordinates: {
    title: 'Coordinates',
    explanation:
      'Each edge computes its position from the round trips of its pings. The distance between two positions ' +
      'predicts a round trip, so DNS can name near edges without measuring every path.',
    begin: edge => `Move ${edge} far away`,
    undo: edge => `Move ${edge} back`,
    watch: 'Watch the delayed edge move away on the map, and DNS prefer the others.',
    condition: 'far away',
    columns: ['Process', 'DNS', 'Round trip'],
  },
  reputation: {
    title: 'Reputation',
    explanation:
      'A site consists of blocks, each named by its hash, so wrong bytes are always detected. Edges test each other ' +
      'by requesting blocks, and share the results as a reputation from 0 to 1.',
    begin: edge => `Make ${edge} lie`,
    undo: edge => `Make ${edge} honest`,
    watch:
      'Watch the others reject its wrong bytes, DNS drop it, and its reputation fall. They exclude it for ten ' +
      'minutes, even if it becomes honest or you restart the devnet.',
    condition: 'lying',
    columns: ['DNS', 'Reputation'],
  },
  holder: {
    title: 'Nearest holder',
    explanation:
      'Any edge can serve any site. If it lacks the blocks, it looks up which edges hold them, and fetches them from ' +
      'the nearest. The lookup uses the P-Grid, an index that is spread over all edges.',
    begin: edge => `Ask ${edge} for a new site`,
    undo: edge => `Move ${edge} back`,
    watch:
      'The edge is first moved away from all others but one. To rule out luck, it is then asked for several new ' +
      'versions of a test site. Watch where it gets each.',
    condition: 'moved',
    columns: ['Process', 'Round trip'],
  },
  names: {
    title: 'Names',
    explanation:
      'A ledger, the chain, records the current version of each site. The edges keep copies of these records in the ' +
      'P-Grid. An edge without the chain accepts a copy if most other edges confirm it.',
    begin: edge => `Cut ${edge} off the chain`,
    undo: edge => `Reconnect ${edge}`,
    watch: 'A new version is then published. Watch it reach that edge through the P-Grid.',
    condition: 'cut off',
    columns: ['Process', 'Path'],
  },
}
