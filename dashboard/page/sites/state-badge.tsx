// The state of a machine or a service.

import { Badge, type Tone } from '../controls/states.tsx'

const tones: Readonly<Record<string, Tone>> = {
  running: 'good',
  passing: 'good',
  starting: 'warning',
  unchecked: 'warning',
  'earlier version': 'warning',
  standby: 'plain',
  maintenance: 'plain',
}

export const State = ({ state }: { readonly state: string }) => (
  <Badge tone={tones[state] ?? 'bad'}>{state}</Badge>
)
