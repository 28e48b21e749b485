// The chart library, as a file of its own. It is a seventh of the page's size, and the first view has no chart.

import './controls/valid-locale.tsx'
import Plot from 'uplot'

export const plotLibrary = (): typeof Plot => Plot
