/** Semantic cache entries and queries for the stored data. Ids are random, so each query is recorded with its response. */

type Fields = Readonly<Record<string, unknown>>;

export interface AskedQuestion {
  readonly question: Fields;
  readonly answer: Fields;
}

/** A node's HTTP port, and a token if it requires authentication. */
export interface HttpAccess {
  readonly port: number;
  readonly token?: string;
}

/** A TTL in seconds that outlasts any run of this test. */
const LONG_S = 2_000_000_000;
const SHOP = { model_id: "gpt-4", cache_scope: "shop: 1" };
const TALK = { ...SHOP, conversation_id: "talk" };

const ANSWERS: readonly Fields[] = [
  { ...SHOP, embedding: [0.2, 0.9, 0.1], query_text: "How do I return it?", response: "By post." },
  {
    ...SHOP,
    embedding: [0.9, 0.1, 0.1],
    query_text: "Wo ist mein Päckchen?",
    response: "Unterwegs, 世界.",
    parts: ["Unterwegs", ", 世界."],
    tokens: 12,
    latency_ms: 350,
    ttl_seconds: LONG_S,
  },
  { ...TALK, embedding: [0.1, 0.2, 0.9], query_text: "And then?", response: "Then we wait." },
  { ...SHOP, model_id: "small", embedding: [1, -1], query_text: "", response: "" },
];
const DELETED = {
  ...SHOP,
  embedding: [-1, -1, 0.1],
  query_text: "Old?",
  response: "Not any more.",
};
const BEHIND = { ...SHOP, embedding: [-0.2, 1, -0.7], query_text: "New?", response: "Yes." };

const QUESTIONS: readonly Fields[] = [
  { ...SHOP, embedding: [0.2, 0.8, 0.1], threshold: 0.9 },
  { ...SHOP, embedding: [1, 1, 1], threshold: 1, query_text: " wo ist MEIN päckchen? " },
  { ...TALK, embedding: [0.1, 0.2, 0.8], threshold: 0.9 },
  { ...TALK, embedding: [0.9, 0.1, 0.2], threshold: 0.9, stream: false },
  { ...SHOP, model_id: "small", embedding: [1, -1], threshold: 0.9 },
  { ...SHOP, embedding: DELETED.embedding, threshold: 0.9 },
  { ...SHOP, embedding: BEHIND.embedding, threshold: 0.9 },
];

export async function keepAnswers(http: HttpAccess): Promise<void> {
  for (const answer of [...ANSWERS, DELETED]) await post(http, "/insert", answer);
}

/** Changes the entries after the snapshot. */
export async function changeAnswers(http: HttpAccess): Promise<void> {
  await post(http, "/insert", BEHIND);
  await post(http, "/admin/invalidate", { ...DELETED, threshold: 0.99 });
}

export function askQuestions(http: HttpAccess): Promise<readonly AskedQuestion[]> {
  return askAgain(
    http,
    QUESTIONS.map((question) => ({ question })),
  );
}

export async function askAgain(
  http: HttpAccess,
  asked: readonly Pick<AskedQuestion, "question">[],
): Promise<readonly AskedQuestion[]> {
  const answers = asked.map(async ({ question }) => {
    return { question, answer: await post(http, "/query", question) };
  });
  return await Promise.all(answers);
}

export async function post(
  { port, token }: HttpAccess,
  path: string,
  fields: Fields,
): Promise<Fields> {
  const reply = await fetch(`http://127.0.0.1:${port}${path}`, {
    method: "POST",
    headers: {
      "content-type": "application/json",
      ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
    },
    body: JSON.stringify(fields),
  });
  const text = await reply.text();
  if (reply.status !== 200) throw new Error(`${path}: ${reply.status} ${text}`);
  return JSON.parse(text) as Fields;
}
