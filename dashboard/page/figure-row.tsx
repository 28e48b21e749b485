// A row of large figures with what each of them is.

interface FiguresProps {
  readonly rows: readonly (readonly [what: string, value: string, note?: string | false | null])[]
}

export function Figures({ rows }: FiguresProps) {
  return (
    <dl class="figures">
      {rows.map(([what, value, note]) => (
        <div key={what}>
          <dt>{what}</dt>
          <dd>
            <Value text={value} />
          </dd>
          {note && <dd class="soft">{note}</dd>}
        </div>
      ))}
    </dl>
  )
}

/** Renders an amount with its currency in smaller type. */
function Value({ text }: { readonly text: string }) {
  const [, amount, currency] = /^(.*) (INXT|ETH)$/.exec(text) ?? []
  if (currency === undefined) return <>{text}</>
  return (
    <>
      {amount} <small>{currency}</small>
    </>
  )
}
