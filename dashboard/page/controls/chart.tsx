// Charts over time, with scales and a tooltip. Keyboards and screen readers get the same figures as a table.

import { useEffect, useRef, useState } from 'preact/hooks'
import type Plot from 'uplot'
import { dayText, numberText, shortNumberText, timeText } from '../format-text.ts'
import { Table } from './layout.tsx'

export interface Series {
  readonly label: string
  readonly values: readonly number[]
  /** Colour name from the style sheet. */
  readonly colour: 'accent' | 'bad' | 'good' | 'warning'
}

interface ChartProps {
  readonly label: string
  /** In ms since the epoch. */
  readonly times: readonly number[]
  /** Period of each bar: `day` is in UTC. If omitted, the values are rates drawn as a line. */
  readonly step?: keyof typeof stepsMs
  /** Later series are drawn over earlier ones. */
  readonly series: readonly Series[]
  /** Puts each series on top of the later ones. */
  readonly isStacked?: boolean
  /** Formatter for values that are not counts and may be fractional. */
  readonly valueText?: (value: number) => string
}

const height = 220
const stepsMs = { day: 86_400_000, localDay: 86_400_000, hour: 3_600_000, tenMinutes: 600_000 }
const wholeSteps = Array.from({ length: 13 }, (_, i) => [1, 2, 5].map(digit => digit * 10 ** i)).flat()
const colourOf = (name: string): string => getComputedStyle(document.body).getPropertyValue(`--${name}`)

function pointText(at: number, step: ChartProps['step']): string {
  if (step === 'day') return new Date(at).toISOString().slice(0, 10)
  if (step === 'localDay') return dayText(at)
  return step === undefined ? new Date(at).toTimeString().slice(0, 8) : timeText(at)
}

function tickText(at: number, step: ChartProps['step'], spacingMs: number): string {
  if (spacingMs < stepsMs.day) return new Date(at).toTimeString().slice(0, spacingMs < 60_000 ? 8 : 5)
  return new Date(at).toLocaleDateString('en', {
    month: 'short',
    day: 'numeric',
    ...(step === 'day' && { timeZone: 'UTC' }),
  })
}

function optionsOf(
  library: typeof Plot,
  { step, series, valueText }: ChartProps,
  onPoint: (plot: Plot) => void,
): Omit<Plot.Options, 'width'> {
  const axis = { stroke: () => colourOf('soft'), font: '12px system-ui, sans-serif', ticks: { show: false } }
  const margin = step === undefined ? 0 : stepsMs[step] / 2
  // On a phone, a bar of ten minutes has no room for a gap.
  const bars = library.paths.bars!(step === 'tenMinutes' ? { size: [1] } : { size: [0.72, 48], radius: 0.12 })
  return {
    height,
    ms: 1,
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false }, points: { show: false } },
    hooks: { setCursor: [onPoint] },
    ...(step === 'day' && { tzDate: at => library.tzDate(new Date(at), 'UTC') }),
    scales: {
      x: { range: (_, min, max) => [min - margin, max + margin] },
      y: { range: (_, __, max) => (max > 0 ? [0, library.rangeNum(0, max, 0.1, true)[1]] : [0, 1]) },
    },
    axes: [
      {
        ...axis,
        size: 34,
        gap: 10,
        // A chart of several days has no ticks within a day, which would show only hours.
        space: (_, __, min, max, width) =>
          max - min > 2 * stepsMs.day ? Math.max(72, (0.9 * width * stepsMs.day) / (max - min)) : 72,
        grid: { show: false },
        values: (_, ticks, __, ___, spacing) => ticks.map(at => tickText(at, step, spacing)),
      },
      {
        ...axis,
        size: (_, texts) => 16 + 7 * Math.max(2, ...(texts ?? []).map(text => text.length)),
        space: 40,
        grid: { stroke: () => colourOf('line'), width: 1 },
        values: (_, ticks) => ticks.map(shortNumberText),
        ...(valueText === undefined && { incrs: wholeSteps }),
      },
    ],
    series: [
      {},
      ...series.map(({ colour }): Plot.Series => {
        const paint = (): string => colourOf(colour)
        return step
          ? { paths: bars, fill: paint, width: 0, points: { show: false } }
          : { stroke: paint, width: 2, points: { show: false } }
      }),
    ],
  }
}

function stacked(series: readonly Series[]): number[][] {
  return series.map(({ values }, first) =>
    values.map((_, i) => series.slice(first).reduce((sum, one) => sum + one.values[i]!, 0)),
  )
}

export function Chart(props: ChartProps) {
  const { label, times, step, series, isStacked, valueText = numberText } = props
  const box = useRef<HTMLDivElement>(null)
  const plot = useRef<Plot>(undefined)
  const [point, setPoint] = useState<{ readonly index: number; readonly share: number }>()
  const [hasTable, setTable] = useState(false)
  const [library, setLibrary] = useState<typeof Plot>()
  const data = [
    times,
    ...(isStacked ? stacked(series) : series.map(({ values }) => values)),
  ] as unknown as Plot.AlignedData
  // Without the library, the table is the only way to show the figures.
  useEffect(
    () =>
      void import('../plot.tsx').then(
        loaded => setLibrary(loaded.plotLibrary),
        () => setTable(true),
      ),
    [],
  )
  useEffect(() => {
    if (library === undefined) return undefined
    const onPoint = ({ cursor: { idx, left = 0 }, over }: Plot): void =>
      setPoint(
        typeof idx === 'number'
          ? { index: idx, share: (over.offsetLeft + left) / box.current!.clientWidth }
          : undefined,
      )
    const made = new library(
      { ...optionsOf(library, props, onPoint), width: box.current!.clientWidth },
      data,
      box.current!,
    )
    const resizing = new ResizeObserver(([entry]) =>
      made.setSize({ width: entry!.contentRect.width, height }),
    )
    const scheme = matchMedia('(prefers-color-scheme: dark)')
    const repaint = (): void => made.redraw()
    plot.current = made
    resizing.observe(box.current!)
    scheme.addEventListener('change', repaint)
    return () => {
      resizing.disconnect()
      scheme.removeEventListener('change', repaint)
      made.destroy()
    }
  }, [library, step])
  useEffect(() => plot.current?.setData(data), [JSON.stringify(data)])
  const keys = (index?: number) =>
    series.map(({ label, colour, values }) => (
      <span key={label} class={`dot ${colour}`}>
        {label} {index !== undefined && <b>{valueText(values[index] ?? 0)}</b>}
      </span>
    ))
  return (
    <div class="chart">
      <div ref={box} class="plot" role="img" aria-label={label} />
      {point && point.index < times.length && (
        <div
          class={point.share > 0.5 ? 'tooltip before' : 'tooltip'}
          style={{ left: `${100 * point.share}%` }}
        >
          <b>{pointText(times[point.index]!, step)}</b>
          {keys(point.index)}
        </div>
      )}
      <p class="legend">
        {keys()}
        <button type="button" class="link" aria-expanded={hasTable} onClick={() => setTable(!hasTable)}>
          {hasTable ? 'Hide the table' : 'Show as a table'}
        </button>
      </p>
      {hasTable && (
        <Table
          heads={[step === 'day' ? 'Day (UTC)' : 'Time', ...series.map(({ label }) => `${label}:number`)]}
        >
          {times
            .map((at, i) => (
              <tr key={at}>
                <td>{pointText(at, step)}</td>
                {series.map(({ label, values }) => (
                  <td key={label} class="number">
                    {valueText(values[i]!)}
                  </td>
                ))}
              </tr>
            ))
            .reverse()}
        </Table>
      )}
    </div>
  )
}
