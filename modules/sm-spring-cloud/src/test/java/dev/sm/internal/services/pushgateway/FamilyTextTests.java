package dev.sm.internal.services.pushgateway;

import java.util.Set;

import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

import static org.assertj.core.api.Assertions.assertThat;

class FamilyTextTests {

	@Test
	void bucketsAreInTheOrderOfTheirBounds() {
		JsonNode family = JsonMapper.shared().readTree("""
				{"type": "HISTOGRAM", "metrics": [{"labels": {"job": "j"}, "count": "4", "sum": "9",
				"buckets": {"+Inf": "4", "0.5": "1", "10": "3", "2.5": "2"}}]}""");
		assertThat(FamilyText.of("h", family, Set.of("job"))).isEqualTo("""
				# TYPE h histogram
				h_bucket{le="0.5"} 1
				h_bucket{le="2.5"} 2
				h_bucket{le="10"} 3
				h_bucket{le="+Inf"} 4
				h_sum 9
				h_count 4
				""");
	}

}
