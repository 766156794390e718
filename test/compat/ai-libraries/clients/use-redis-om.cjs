const { deepEqual, equal, rejects } = require("node:assert/strict");
const { installed, run } = require("./failover.cjs");

const { EntityId, Repository, Schema } = installed("redis-om");

const FIELDS = {
  host: { type: "string" },
  code: { type: "string", caseSensitive: true },
  title: { type: "text", sortable: true, weight: 2 },
  notes: { type: "text", stemming: false },
  seats: { type: "number", sortable: true },
  topics: { type: "string[]" },
  isFree: { type: "boolean" },
  day: { type: "date", sortable: true },
  venue: { type: "point" },
};

const COURSES = {
  a: {
    host: "Night School",
    code: "Ab-1",
    title: "Baking sourdough bread",
    notes: "bring aprons",
    seats: 12,
    topics: ["food", "craft"],
    isFree: true,
    day: new Date("2024-03-01"),
    venue: { longitude: 13.405, latitude: 52.52 },
  },
  b: {
    host: "Night School",
    code: "ab-1",
    title: "Bread and butter economics",
    notes: "baking is not covered",
    seats: 80,
    topics: ["money"],
    isFree: false,
    day: new Date("2024-06-01"),
    venue: { longitude: 13.064, latitude: 52.391 },
  },
  c: {
    host: "Guildhall",
    code: "C-2",
    title: "Carving spoons",
    seats: 6,
    topics: ["woodcraft"],
    day: new Date("2025-01-15"),
    venue: { longitude: -0.128, latitude: 51.507 },
  },
};

const idsOf = (entities) => entities.map((entity) => entity[EntityId]).join("");

async function repositoryOf(client, name, fields, options) {
  const repository = new Repository(new Schema(name, fields, options), client);
  await repository.createIndex();
  return repository;
}

async function searchCourses(courses) {
  const where = (field) => courses.search().where(field);
  const aroundBerlin = (km) => (circle) => circle.origin(13.4, 52.5).radius(km).kilometers;
  const fuzzy = { fuzzyMatching: true, levenshteinDistance: 2 };
  for (const [search, ids] of [
    [where("host").equals("night school"), "ab"],
    [where("host").not.equals("Night School"), "c"],
    [where("host").equals("Guild*"), "c"],
    [where("host").equals("*hall"), "c"],
    [where("code").equals("Ab-1"), "a"],
    [where("seats").equals(12), "a"],
    [where("seats").greaterThan(12), "b"],
    [where("seats").lessThanOrEqualTo(12), "ac"],
    [where("seats").not.between(10, 20), "bc"],
    [where("isFree").true(), "a"],
    [where("isFree").false(), "b"],
    [where("isFree").not.true(), "bc"],
    [where("day").on("2024-06-01"), "b"],
    [where("day").after(new Date("2024-03-01")), "bc"],
    [where("topics").contains("craft"), "a"],
    [where("topics").contains("*craft*"), "ac"],
    [where("topics").containsOneOf("food", "money"), "ab"],
    [where("title").matches("bread"), "ab"],
    [where("title").matches("baked breads"), "a"],
    [where("title").not.matches("bread"), "c"],
    [where("title").matches("*dough*"), "a"],
    [where("title").matches("spuns", fuzzy), "c"],
    [where("title").matchesExactly("sourdough bread"), "a"],
    [where("title").matchesExactly("bread sourdough"), ""],
    [where("notes").matches("aprons"), "a"],
    [where("notes").matches("apron"), ""],
    [where("venue").inRadius(aroundBerlin(5)), "a"],
    [where("venue").inRadius(aroundBerlin(50)), "ab"],
    [where("venue").not.inRadius(aroundBerlin(50)), "c"],
    [where("host").equals("Guildhall").or("title").matches("bread").and("seats").lt(50), "ac"],
    [
      where("title")
        .matches("spoon")
        .or((search) => search.where("isFree").false().and("seats").gt(50)),
      "bc",
    ],
    [courses.searchRaw("@topics:{food|money} @title:bread @seats:[50 +inf]"), "b"],
  ]) {
    equal(idsOf(await search.sortAscending("day").return.all()), ids, search.query);
  }
  equal(idsOf(await courses.search().sortDescending("title").return.all()), "cba");
  equal(idsOf(await courses.search().sortAscending("seats").return.page(1, 2)), "ab");
  equal(await courses.search().return.maxId("seats"), "b");
  equal(await where("title").matches("bread").return.count(), 2);
}

const flat = (dataStructure) => async (client) => {
  const log = await repositoryOf(client, `log-${dataStructure}`, FIELDS, { dataStructure });
  return {
    write: (n) => log.save(String(n), { ...COURSES.a, title: `lesson${n}`, seats: n }),
    async check(n) {
      const search = log.search().where("title").matches(`lesson${n}`).and("seats").equals(n);
      equal(idsOf(await search.return.all()), String(n));
    },
    async exercise() {
      const courses = await repositoryOf(client, dataStructure, FIELDS, { dataStructure });
      for (const [id, course] of Object.entries(COURSES)) await courses.save(id, course);
      deepEqual(Object.fromEntries(Object.entries(await courses.fetch("a"))), COURSES.a);
      await searchCourses(courses);
      await courses.save({ ...(await courses.fetch("c")), seats: 100 });
      await courses.remove("b");
      deepEqual(await courses.search().where("seats").gt(50).return.allIds(), ["c"]);
      await courses.expire("c", 0);
      equal(await courses.search().return.count(), 1);
      await courses.dropIndex();
      await rejects(courses.search().return.count(), /Unknown index name/);
    },
  };
};

async function nested(client) {
  const fields = {
    number: { type: "number", path: "$.route.number", sortable: true },
    stops: { type: "string[]", path: "$.route.stops[*]" },
    minutes: { type: "number[]", path: "$.route.minutes[*]" },
  };
  const routes = await repositoryOf(client, "route", fields);
  return {
    write: (n) =>
      routes.save(String(n), {
        route: { number: n, stops: ["depot", `stop ${n}`], minutes: [n, n + 0.5] },
      }),
    async check(n) {
      const found = await routes.search().where("stops").contains(`stop ${n}`).return.first();
      equal(found.route.number, n);
    },
    async exercise() {
      const search = routes.search().where("minutes").between(1.25, 2.25);
      equal(idsOf(await search.sortAscending("number").return.all()), "12");
      const changed = await repositoryOf(client, "route", { number: fields.number });
      equal(await changed.search().where("number").lessThan(5).return.count(), 5);
    },
  };
}

void run(flat("JSON"), flat("HASH"), nested);
