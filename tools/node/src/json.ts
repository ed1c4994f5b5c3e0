/** Lets JSON.stringify write these fields of a result, and its token as a string. */
export function serializable<T extends { token?: bigint }>(result: T, fields?: (keyof T)[]): T {
  const toJSON = (): object => ({
    ...fields ? Object.fromEntries(fields.map((name) => [name, result[name]])) : result,
    token: result.token?.toString(),
  });
  return Object.defineProperty(result, "toJSON", { value: toJSON });
}
