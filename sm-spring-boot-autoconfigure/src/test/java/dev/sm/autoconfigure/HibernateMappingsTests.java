package dev.sm.autoconfigure;

import java.time.LocalDateTime;
import java.util.List;
import java.util.Map;
import java.util.TimeZone;
import java.util.stream.Stream;

import dev.sm.autoconfigure.HibernateMappings.ConvertedColumn;
import dev.sm.autoconfigure.HibernateMappings.EntityTable;
import jakarta.persistence.AttributeConverter;
import jakarta.persistence.Convert;
import jakarta.persistence.Embeddable;
import jakarta.persistence.Embedded;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Inheritance;
import jakarta.persistence.InheritanceType;
import org.hibernate.annotations.SQLRestriction;
import org.hibernate.annotations.SoftDelete;
import org.hibernate.type.YesNoConverter;
import org.junit.jupiter.api.Test;

import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;

import static org.assertj.core.api.Assertions.assertThat;

/** What Hibernate does to the tables of its entities that sm's plain SQL does not. */
class HibernateMappingsTests {

	@Test
	void inheritedColumnIsConvertedInTheTableOfEachClass() {
		assertThat(converted("Car", tables(Map.of(), Vehicle.class, Car.class))).extracting(ConvertedColumn::name)
			.containsExactly("insured");
	}

	@Test
	void columnOfAnEmbeddableIsConvertedOnlyInTheJoinedTableThatHasIt() {
		List<EntityTable> tables = tables(Map.of(), Person.class, Customer.class);
		assertThat(converted("Person", tables)).extracting(ConvertedColumn::name).containsOnly("verified");
		assertThat(converted("Customer", tables)).extracting(ConvertedColumn::name).containsExactly("secret");
	}

	@Test
	void adviceNamesOnlyATypeThatTheComponentCanHave() {
		List<EntityTable> tables = tables(Map.of(), Person.class, Customer.class);
		assertThat(converted("Person", tables).getFirst().action()).contains("the type String");
		assertThat(converted("Customer", tables).getFirst().action()).startsWith("Remove that component");
	}

	@Test
	void restrictionAndSoftDeleteHideRowsOfSubclassesToo() {
		assertThat(tables(Map.of(), Person.class, Customer.class, Vehicle.class, Car.class, Post.class, Reply.class))
			.filteredOn(EntityTable::hidesRows)
			.extracting(EntityTable::table)
			.containsOnly("Person", "Customer", "Post", "Reply");
	}

	@Test
	void timeIsNotShiftedByAnotherNameForTheZoneOfTheJvm() {
		TimeZone former = TimeZone.getDefault();
		TimeZone.setDefault(TimeZone.getTimeZone("GMT+00:00"));
		try {
			assertThat(converted("Post", tables(Map.of("hibernate.jdbc.time_zone", "Etc/UTC"), Post.class))).isEmpty();
			assertThat(converted("Post", tables(Map.of("hibernate.jdbc.time_zone", "Europe/London"), Post.class)))
				.extracting(ConvertedColumn::name)
				.containsExactly("written");
		}
		finally {
			TimeZone.setDefault(former);
		}
	}

	private static List<ConvertedColumn> converted(String table, List<EntityTable> tables) {
		return tables.stream()
			.filter((each) -> each.table().equals(table))
			.flatMap((each) -> each.converted().stream())
			.toList();
	}

	private static List<EntityTable> tables(Map<String, ?> properties, Class<?>... entities) {
		LocalContainerEntityManagerFactoryBean factory = new LocalContainerEntityManagerFactoryBean();
		factory.setDataSource(new DriverManagerDataSource("jdbc:h2:mem:"));
		factory.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
		factory.setManagedTypes(
				PersistenceManagedTypes.of(Stream.of(entities).map(Class::getName).toArray(String[]::new)));
		factory.setJpaPropertyMap(properties);
		try (GenericApplicationContext context = new GenericApplicationContext()) {
			context.registerBean(LocalContainerEntityManagerFactoryBean.class, () -> factory);
			context.refresh();
			return HibernateMappings.entityTables(context);
		}
	}

	@Entity(name = "Vehicle")
	@Inheritance(strategy = InheritanceType.TABLE_PER_CLASS)
	static class Vehicle {

		@Id
		long id;

		@Convert(converter = YesNoConverter.class)
		boolean insured;

	}

	@Entity(name = "Car")
	static class Car extends Vehicle {

	}

	@Entity(name = "Person")
	@Inheritance(strategy = InheritanceType.JOINED)
	@SQLRestriction("verified = 'Y'")
	static class Person {

		@Id
		long id;

		@Embedded
		Address address;

	}

	@Embeddable
	static class Address {

		String street;

		@Convert(converter = YesNoConverter.class)
		boolean verified;

	}

	@Entity(name = "Customer")
	static class Customer extends Person {

		@Convert(converter = Reversing.class)
		String secret;

	}

	@Entity(name = "Post")
	@Inheritance(strategy = InheritanceType.JOINED)
	@SoftDelete
	static class Post {

		@Id
		long id;

		LocalDateTime written;

	}

	@Entity(name = "Reply")
	static class Reply extends Post {

	}

	static class Reversing implements AttributeConverter<String, String> {

		@Override
		public String convertToDatabaseColumn(String text) {
			return new StringBuilder(text).reverse().toString();
		}

		@Override
		public String convertToEntityAttribute(String stored) {
			return convertToDatabaseColumn(stored);
		}

	}

}
