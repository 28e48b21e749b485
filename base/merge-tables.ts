// Joins the tables of the features, such as their settings, and keeps the type of each row.

type Intersection<Union> = (Union extends unknown ? (one: Union) => void : never) extends (
  all: infer All,
) => void
  ? All
  : never

export function mergeTables<Tables extends Record<string, object>>(tables: Tables) {
  return Object.assign({}, ...Object.values(tables)) as Intersection<Tables[keyof Tables]> & object
}
