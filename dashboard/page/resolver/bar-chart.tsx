// A row of bars over time, with a caption at each end.

export interface ChartBar {
  readonly title: string
  /** Relative to the highest bar, which is 1. */
  readonly height: number
  /** Part of the height drawn in another colour. */
  readonly marked?: number
}

interface BarChartProps {
  readonly bars: readonly ChartBar[]
  readonly label: string
  readonly from: string
  readonly to: string
}

const [width, height] = [600, 110]

export function BarChart({ bars, label, from, to }: BarChartProps) {
  const step = width / bars.length
  const gap = Math.min(2, step / 8)
  const box = (i: number, part: number) => {
    const size = Math.max(1, part * (height - 4))
    return { x: i * step + gap, width: step - 2 * gap, y: height - size, height: size }
  }
  return (
    <div class="days">
      <svg viewBox={`0 0 ${width} ${height}`} role="img" aria-label={label}>
        {bars.map(({ title, height: part, marked = 0 }, i) => (
          <g key={title}>
            <title>{title}</title>
            <rect {...box(i, part)} />
            {marked > 0 && <rect class="marked" {...box(i, marked)} />}
          </g>
        ))}
      </svg>
      <p class="soft">
        <span>{from}</span>
        <span>{to}</span>
      </p>
    </div>
  )
}
