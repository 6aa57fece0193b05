"""Tests of the settings and the tables of lab/bench/peers. They start no server."""

import math
import sys
import unittest
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1]))
import peers_report as report
from peers_processes import ThreadUse, profile
from peers_settings import Row, Settings, WrongSetting


def turns(key, *rates):
    return [{"cycles_per_s": 1000, "violations": 0, key: rate} for rate in rates]


class SettingsTest(unittest.TestCase):
    def test_a_beginning_selects_its_rows_once(self):
        settings = Settings({"WHAT": "memory:own:4 memory:own"})
        self.assertEqual([row.threads for row in settings.rows], [4, 1, 16, 64])
        self.assertEqual(settings.peers, ["redis"])
        self.assertFalse(settings.idle)

    def test_only_named_peers_are_required(self):
        self.assertFalse(Settings({"WHAT": "memory", "PEERS": ""}).peers_are_required)
        self.assertTrue(Settings({"WHAT": "memory", "PEERS": "redis"}).peers_are_required)
        self.assertEqual(Settings({"WHAT": "memory", "PEERS": "none"}).peers, [])

    def test_a_wrong_setting_is_named(self):
        wrong = {
            "WHAT": ["own:4", "memory:4", "memory:own:0", "memory:own:", "memory:one:65", "idle:own", "memory:distant", "memory:far", "memory,durable"],
            "PEERS": ["consul", "none redis"],
            "ROUNDS": ["0", "-1", "1.5", "ten", "9" * 5000],
            "MEASURE": ["1", "500ms"],
            "WARMUP": ["10s"],
            "BUSY": ["yes"],
            "DIST": ["/"],
            "BASE": [__file__],
            "DATA": [__file__],
        }
        for name, values in wrong.items():
            for value in values:
                with self.subTest(name=name, value=value[:20]), self.assertRaisesRegex(WrongSetting, f"^{name} "):
                    Settings({"WHAT": "memory", name: value})


class ReportTest(unittest.TestCase):
    def test_the_ratio_is_the_median_of_the_rounds_and_not_of_the_medians(self):
        key = "cycles_per_s"
        services = {"claviger": turns(key, 10, 40, 90), "redis": turns(key, 20, 10, 30)}
        self.assertIn("3.00 [0.50..4.00]", report.summary({Row("memory", "own", 4): services}, {}))

    def test_one_name_counts_hand_offs(self):
        key = "handoffs_per_s"
        services = {"claviger": turns(key, 30), "postgres": turns(key, 20)}
        self.assertIn("1.50 [1.50..1.50]", report.summary({Row("memory", "one", 4): services}, {}))

    def test_the_limit_of_the_disk_is_one_sync_for_all_threads(self):
        rounds = [{"cycles_per_s": 1000, "handoffs_per_s": 300, "syncs_per_s": 2000}]
        self.assertEqual(report.disk_share(Row("durable", "own", 4), rounds), "25 %")
        self.assertEqual(report.disk_share(Row("durable", "one", 4), rounds), "15 %")
        self.assertEqual(report.disk_share(Row("memory", "own", 4), turns("k", 1)), "-")

    def test_a_slow_disk_has_a_lower_limit(self):
        self.assertEqual(report.disk_share(Row("cloud", "own", 16), [{"cycles_per_s": 800, "syncs_per_s": 2000}]), "25 %")

    def test_a_cluster_needs_one_more_round_trip(self):
        rounds = [{"syncs_per_s": 2000}]
        self.assertEqual(report.limit_millis(Row("cloud", "region", 1), rounds), 22.5)
        self.assertEqual(report.limit_millis(Row("regions", "fast", 1), rounds), 40.5)
        self.assertEqual(report.limit_millis(Row("zones", "slow", 1), rounds), 4.5)

    def test_percentiles_are_those_of_all_rounds_together(self):
        rounds = [{"acquires_us": [1000 * n for n in range(1, 99)]}, {"acquires_us": []}, {"acquires_us": [500_000, 200_000]}]
        self.assertEqual(report.acquire_millis(rounds, 50), 50)
        self.assertEqual(report.acquire_millis(rounds, 99), 200)

    def test_a_stall_of_either_side_stays_in_the_ratios(self):
        self.assertEqual(report.ratios(turns("k", 0, 5, 0), turns("k", 5, 0, 0), "k"), [0, math.inf])

    def test_a_row_is_marked_if_the_compiler_was_still_busy(self):
        def results(share):
            return {"claviger": turns("compiler_share", 0, 0), "base": turns("compiler_share", 0, share), "redis": turns("other", 0, 0)}

        text = report.summary({Row("memory", "own", 1): results(0.19), Row("memory", "own", 4): results(0.2)}, {})
        self.assertEqual([line.split("  ")[0] for line in text.splitlines() if " base " in line], ["memory:own:1", "memory:own:4 *"])
        self.assertTrue(text.endswith("raise WARMUP: memory:own:4 (base)"), text)

    def test_a_profile_counts_the_turn_alone_and_threads_that_began_in_it(self):
        before = {"loop": ThreadUse(False, 900, 70), "ended": ThreadUse(False, 500, 9)}
        after = {"loop": ThreadUse(False, 930, 78), "compiler": ThreadUse(True, 10, 2)}
        self.assertEqual(profile(before, after, 2), {"compiler_share": 0.25, "switches_per_cycle": 5})
        self.assertEqual(profile(before, after, 0), {})
