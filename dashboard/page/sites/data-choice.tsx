// The choice between the live data of a site and that of its previews.

import { useState } from 'preact/hooks'
import { Choice } from '../controls/layout.tsx'

export interface SiteData {
  readonly site: string
  readonly isPreview: boolean
}

const choices = [
  [false, 'Live'],
  [true, 'Previews'],
] as const

export function useDataChoice(site: string) {
  const [isPreview, choose] = useState(false)
  return {
    data: { site, isPreview },
    choice: <Choice label="Data" choices={choices} value={isPreview} choose={choose} />,
  }
}
